scenario: a forgotten vote
teaches: A vote that is sent before it is on disk can be lost in a power failure and then cast again.
after:
  what: Jepsen's 2025 test of NATS 2.12.1
  report: https://jepsen.io/analyses/nats-2.12.1
  differs: That was a test, not an outage. NATS acknowledged messages before flushing them to disk, and lost some in simulated power failures. This simulation loses a vote instead.
cluster: { peers: 3, latency: 1ms..3ms }
faults:
  - { at: 900ms, do: disk, fault: stall, who: peer-3, for: 510ms }
  - { at: 1s, do: partition, groups: [[peer-1], [rest]], for: 410ms }
  - { at: 1400ms, do: crash, who: peer-3, for: 50ms }
  - { at: 1400ms, do: partition, groups: [[peer-2], [rest]], for: 2s }
without:
  rule: durable votes
  cluster: { mutant: vote-not-persisted }
  fails: one-winner-per-epoch
  notes:
    - when: { event: grant, where: { epoch: 2 } }
      say: "peer-3 votes for {candidate}.\n\nIts disk is stalled. In this run, it sends the vote without waiting for the write."
    - when: { event: win, nth: 2 }
      say: "{peer} wins epoch {epoch}.\n\nIt counts a vote that is not on disk."
    - when: { event: peer.down }
      say: "{peer} crashes.\n\nAs in a power failure, the unwritten vote is lost."
    - when: { event: win, nth: 3 }
      say: "Two winners in epoch {epoch}!\n\nAfter its restart, peer-3 voted again, this time for {peer}. {previous} had already won this epoch."
    - when: { event: win, nth: 3, after: 500ms }
      say: "When should the vote have been written?"
notes:
  - when: { event: grant, where: { epoch: 2 } }
    say: "The same faults, with the rule:\nwrite a vote before sending it.\n\nThe disk of peer-3 is stalled, so its vote is not sent."
  - when: { event: peer.down }
    say: "{peer} crashes.\n\nThe unwritten vote is lost, but no candidate has counted it."
  - when: { event: win, nth: 2 }
    say: "{peer} wins epoch {epoch}.\n\nNo epoch has two winners. What does writing first cost?"
expect:
  always: [one-winner-per-epoch, single-server]
  eventually: { agreed: 2s }
until: 4s
runs: { seed: 1 }
