scenario: download time by number of free riders
teaches: A swarm is as fast as the sum of its uplinks allows, so each free rider slows everyone.
cluster: { peers: 10, voters: 1, profile: wan, latency: 5ms..15ms }
faults:
  - { at: 0s, do: bandwidth, who: 1, up: 1MiB/s }
  - { at: 0s, do: bandwidth, who: 2..10, up: 256KiB/s..2MiB/s }
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 4MiB }
  # A limit must be positive, so a free rider sends one chunk, and then almost nothing.
  - { at: 0s, do: limit, who: 2..10, count: 3, up: 1KiB/s }
  - { at: 1s, do: download, who: 2..10, file: film.bin }
until: 2min
measure: [download.time.mean, download.time.max]
expect: { always: [downloads, agreed] }
