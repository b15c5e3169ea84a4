scenario: contributors and free riders by upload rule
teaches: Free riding costs nothing unless the other peers demand data in return.
params: { rule: tit-for-tat, riders: [peer-8, peer-9] }
cluster:
  peers: 9
  # Only peer-1 votes, so the cluster keeps its quorum when the other peers leave.
  voters: 1
  profile: wan
  latency: 5ms..15ms
  lines: [{ up: 1MiB/s }]
  policy: ./tit_for_tat.mjs
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 4MiB }
  - { id: contributors, at: 1s, do: download, who: 2..7, file: film.bin, leave: true }
  - { id: riders, at: 1s, do: download, who: 8..9, file: film.bin, leave: true }
until: 20s
measure: [download.time(contributors).mean, download.time(riders).mean]
expect: { always: [downloads, agreed] }
