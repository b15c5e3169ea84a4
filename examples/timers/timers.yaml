scenario: timers on lossy links
cluster: { latency: 1ms..5ms }
faults:
  - { at: 0s, do: link, who: all, to: all, loss: 20% }
  - { at: every 4s..6s, until: 17s, do: crash, who: tracker, for: 500ms }
until: 20s
