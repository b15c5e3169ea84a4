scenario: download time by latency
teaches: Latency adds round trips to a download, which matter more on a fast line.
cluster: { peers: 2, voters: 1, profile: wan, latency: 50ms }
faults:
  - { at: 0s, do: bandwidth, who: 1, up: 4MiB/s }
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 16MiB }
  - { at: 5s, do: download, who: 2, file: film.bin }
until: 30s
measure: [download.time.p50]
expect: { always: [downloads, agreed] }
