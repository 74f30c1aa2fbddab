cluster: relay
system: ./relay.tla
nodes:
  - { id: a, address: "127.0.0.1:7001" }
  - { id: b, address: "127.0.0.1:7002" }
deployment:
  constants:
    Fronts: 1..(NodeCount - 1)
  processes:
    Front: self
    Sender: self - 10
    Main: NodeCount
  resources:
    net: { resource: mailbox, delivery: fifo, accepts: IsJob(message), resendMs: 30ms }
    backlog: length
    jobs: channel
    taken, received: variable
    requests: input
    replies: output
  clients:
    requests: { next: [] }
  invariants: [NothingInvented]
  simulation: { nodes: [2, 3] }
  accept: [blocking-send, exact-length]
