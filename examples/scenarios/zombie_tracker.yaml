scenario: zombie tracker
teaches: A paused tracker that has been replaced sees that its lease has expired when it resumes, and stops serving.
cluster: { peers: 5 }
faults:
  - { at: 1s..1.2s, do: pause, who: tracker, for: 2s }
expect:
  always: [one-winner-per-epoch, single-server, registry-truth]
  eventually: { agreed: 2s }
until: 5s
