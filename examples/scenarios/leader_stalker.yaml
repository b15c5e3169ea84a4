scenario: leader stalker
teaches: Crashing each new tracker as soon as it wins reduces availability but not safety, and the cluster recovers when the crashes stop.
cluster: { peers: 5 }
faults:
  - { at: 1s..1.2s, do: crash, who: tracker }
  - { when: { event: win, nth: 1 }, do: crash, who: "@event.peer", for: 1s }
  - { when: { event: win, nth: 2 }, do: crash, who: "@event.peer", for: 1s }
expect:
  always: [one-winner-per-epoch, votes-backed, one-vote-per-epoch, epochs-rise, single-server]
  eventually: { agreed: 2s }
until: 6s
