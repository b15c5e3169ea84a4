scenario: catalogue rebuild of 10 000 files
teaches: The file index exists only in the tracker's memory, so a new tracker rebuilds all 10,000 entries from the peers' announcements.
cluster:
  peers: 5
  files: { per-peer: 2000, size: 16B..64B }
faults:
  - { at: 3s..3.2s, do: crash, who: tracker }
expect:
  always: [one-winner-per-epoch, answered]
  eventually: { agreed: 2s, catalogue-truth: 20s }
until: 5s
quiet: 20s
