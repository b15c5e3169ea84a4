scenario: Raft timeouts
teaches: Without random election timeouts, Raft's candidates split the vote again and again.
system: ./system.js
params: { algorithm: raft, nodes: 5, timeout: 150, randomness: 50 }
faults:
  - { at: 1s..1.15s, do: crash, who: leader, hold: true }
until: 11.5s
measure: [failover.p50, failover.max]
