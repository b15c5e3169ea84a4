scenario: download time by interval between arrivals
teaches: Peers that stay after their download make the swarm faster for everyone who arrives later.
# Only peer-1 votes, so the cluster keeps its quorum when the other peers leave.
cluster: { peers: 10, voters: 1, profile: wan, latency: 5ms..15ms }
faults:
  - { at: 0s, do: bandwidth, who: all, up: 1MiB/s }
work:
  - { at: 0s, do: add-file, who: 1, file: film.bin, size: 4MiB }
  - at: 1s
    do: download
    who: 2..10
    file: film.bin
    arrivals: { interval: 2s, distribution: exponential }
    leave: true
until: 2min
measure: [download.time.mean]
expect: { always: [downloads, agreed] }
