scenario: failover by number of eligible peers
teaches: With fewer eligible peers, the first useful election timeout expires later.
params: { top: 1 }
cluster:
  peers: 5
  latency: 1ms..5ms
  # A veto can exclude the designated successor, so no variant uses that shortcut.
  successor: false
  policy: ./highest_id.mjs
faults:
  - { at: 300ms..400ms, do: crash, who: tracker, hold: true }
until: 1500ms
measure: [failover.p50, failover.p90]
