scenario: lost heartbeats and lost votes
teaches: Lost heartbeats cause needless elections, and lost votes prolong necessary elections.
cluster: { peers: 5, latency: 1ms..5ms }
faults:
  - { at: 300ms..400ms, do: crash, who: tracker, hold: true }
  - { when: { event: fault.crash }, do: link, only: [heartbeat], loss: 40% }
until: 5s
measure: [failover.p90, spurious.mean]
