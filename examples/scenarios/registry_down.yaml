scenario: registry down during a win
teaches: Votes alone decide an election, so a registry outage only delays the registration of the new tracker's name.
cluster: { peers: 5 }
faults:
  - { at: 1s..1.2s, do: crash, who: tracker }
  - { when: { event: candidate }, do: registry, for: 500ms }
expect:
  always: [one-winner-per-epoch, registry-truth, winners-followed]
  eventually: { agreed: 3s }
until: 5s
