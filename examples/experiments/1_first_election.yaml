scenario: the first election
teaches: A peer whose election timeout expires requests votes. A majority makes it the tracker (leader).
cluster: { peers: 5, latency: 2ms..6ms }
notes:
  - when: { event: peer.up, nth: 3, after: 15ms }
    say: "Five peers start, one by one.\n\nThey need a leader, called the tracker. A ring shows the time left until a peer’s election timeout."
  - when: { event: prevote, after: 1.5ms }
    say: "peer-2 times out first.\n\nIt sends a pre-vote request, which asks whether the other peers would vote for it."
  - when: { event: candidate, after: 2ms }
    say: "{peer} requests votes.\n\nThe pre-vote succeeded, so {peer} starts epoch {epoch} and votes for itself. An epoch is an election term."
  - when: { event: win }
    say: "Three of five votes is a majority!\n\n{peer} wins epoch {epoch}. Each peer votes only once per epoch, so no other candidate can get three votes."
  - at: 105ms
    say: "{tracker} leads.\n\nEach of its heartbeats resets the followers’ election timeouts."
until: 3s
