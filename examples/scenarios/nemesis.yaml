scenario: nemesis
teaches: Random, overlapping crashes, partitions, pauses and lossy links break no election invariant, and the cluster recovers afterward.
cluster: { peers: 5, files: { per-peer: 2, size: 4KiB..64KiB, holders: 2 } }
faults:
  - at: every 300ms..900ms
    until: 8s
    do: nemesis
    mix:
      - { do: crash, weight: 3, who: one, for: 200ms..1s }
      - { do: crash, weight: 1, who: tracker, for: 200ms..1s }
      - { do: partition, weight: 2, shape: halves, for: 200ms..1.5s }
      - { do: partition, weight: 1, shape: ring, for: 200ms..1.5s }
      - { do: pause, weight: 2, who: one, for: 100ms..1s }
      - { do: link, weight: 2, who: minority, loss: 0.3, for: 300ms..2s }
work:
  - { at: every 1s, until: 8s, do: download, who: one, files: 1 }
expect:
  always: [
    one-winner-per-epoch,
    votes-backed,
    one-vote-per-epoch,
    epochs-rise,
    single-server,
    winners-followed,
    supervision,
    downloads,
  ]
  eventually: { agreed: 5s, catalogue-truth: 20s }
# The last fault needs up to 2 seconds to end.
until: 10s
quiet: 20s
