cluster: locksvc
system: ./locksvc.tla
nodes:
  - { id: a, address: "127.0.0.1:7611" }
  - { id: b, address: "127.0.0.1:7612" }
  - { id: c, address: "127.0.0.1:7613" }
deployment:
  constants: { NumNodes: NodeCount, Nil: Nil }
  processes:
    ManagerProcess: 1
    AgentProcess: self
  resources:
    net: { resource: mailbox, delivery: unordered, accepts: IsMessage(message) }
    requests: input
    replies: output
  clients:
    requests:
      lock: [owner]
      unlock: [owner]
      holder: []
    model: lock
  invariants: [AtMostOneToken]
  simulation:
    nodes: [2, 4]
    requests: [lock x, lock y, unlock x, unlock y, holder]
