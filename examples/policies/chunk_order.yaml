scenario: download time by chunk order
teaches: Peers can only help each other if they have different chunks.
params: { order: rarest }
cluster:
  peers: 6
  # Only peer-1 votes, so the owner's departure causes no election.
  voters: 1
  profile: wan
  latency: 5ms..15ms
  lines: [{ up: 512KiB/s }, { who: 6, up: 2MiB/s }]
  policy: ./chunk_order.mjs
faults:
  - { at: 25s, do: crash, who: 6, stay: true }
work:
  - { at: 0s, do: add-file, who: 6, file: film.bin, size: 8MiB }
  - { at: 1s, do: download, who: 1..5, file: film.bin }
until: 26s
measure: [download.time.mean, downloads.failed.mean]
