scenario: the primary crashes
system: ./store.scenario.js
faults:
  - { at: 1s, do: crash, who: primary, for: 500ms }
expect: { always: [no-errors] }
until: 3s
