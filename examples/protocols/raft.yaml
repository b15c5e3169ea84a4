# The values of params.bug:
#   figure-8        a leader commits an entry of an earlier term, because a majority stores it
#   forgotten-vote  a server forgets its vote when it restarts
#   longest-log     a voter compares the lengths of two logs, but not their last terms
#   local-read      a leader answers a read from its own state
scenario: a key-value store on Raft
teaches: Invariants stop a run at the first step that breaks a safety property.
system: ./raft.js
params: { bug: none }
expect:
  eventually: { recovers: 3s }
until: 3s
measure: [operation.time.p50, operation.messages.mean]
