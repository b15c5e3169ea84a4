scenario: a paused tracker
teaches: A paused tracker cannot know that it was replaced, so it serves requests only while it holds a lease.
cluster: { peers: 5, latency: 1ms..3ms }
faults:
  - { at: 400ms, do: pause, who: tracker, for: 300ms }
notes:
  - when: { event: fault.pause, after: 50ms }
    say: "{peer} is paused.\n\nA long garbage collection has the same effect. The tracker’s ring shows the time left on its lease."
  - when: { event: fault.pause, after: 125ms }
    say: "The lease expires first.\n\nIt is slightly shorter than the followers’ election timeout, so it ends before a new election starts."
  - when: { event: win, nth: 2, after: 60ms }
    say: "{peer} leads.\nBut {previous} does not know!\n\nA paused peer handles no messages, so it cannot learn that it was replaced."
  - when: { event: stepdown, where: { role: tracker }, after: 10ms }
    say: "{peer} resumes and steps down.\n\nA tracker serves no requests without a lease, so two trackers never serve at once."
until: 2s
