scenario: distribution time by number of peers
teaches: Peers that download a file together pass its chunks on, so the owner sends little more than one copy.
cluster:
  peers: 5
  files: { per-peer: 1, size: 4MiB }
  limits: { up: 1MiB/s }
work:
  - { at: 1s, do: download, who: all, file: peer-1-1.bin }
until: 8s
measure: [download.time.max]
