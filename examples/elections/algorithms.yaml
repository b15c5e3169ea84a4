scenario: election algorithms
teaches: Raft, bully and ring replace a crashed leader with different numbers of messages.
system: ./system.js
params: { algorithm: raft, nodes: 5, timeout: 150, randomness: 150 }
faults:
  - { at: 1s..1.15s, do: crash, who: leader, hold: true }
until: 2500ms
measure: [failover.messages.mean, failover.p50]
