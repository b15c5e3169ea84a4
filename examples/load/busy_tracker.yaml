scenario: searches on a busy tracker
teaches: Every search and heartbeat reply reaches the tracker, so it saturates first as peers are added.
cluster: { peers: 5, voters: 3, tracker: 1, files: { per-peer: 1, size: 1KiB } }
faults:
  - { at: 0s, do: slow, who: all, by: 2ms }
work:
  - { at: every 200ms, from: 200ms, until: 4.5s, do: search, who: all, query: peer-1-1.bin }
until: 5s
measure: [search.time.p50, peer:busy(1).mean, peer:busy(not 1).mean, peer:wait.max]
