scenario: two-phase commit
teaches: A commit takes four messages for each participant.
system: ./commit.js
params: { participants: 3, bug: false }
expect:
  always: [no-errors, atomic]
  eventually: { unblocked: 1s }
until: 2s
measure: [messages.prepare.max, messages.vote.max, messages.decide.max, messages.ack.max]
