scenario: the coordinator crashes after the votes
teaches: Prepared participants are blocked until the coordinator returns.
system: ./commit.js
params: { participants: 3, bug: false }
faults:
  - { when: { event: all-voted }, do: crash, who: coordinator, for: 1s }
expect:
  always: [no-errors, atomic]
  eventually: { unblocked: 1s }
until: 2s
