scenario: broadcast in a tree
teaches: A broadcast takes one message for each edge, and the tree's diameter times the latency.
system: ./broadcast.js
params: { nodes: 25, fanout: 4, latency: 100 }
expect:
  always: [no-errors, delivered]
until: 2s
measure: [messages.forward.max, delivery.max]
