cluster: dqueue
system: ./dqueue.tla
nodes:
  - { id: a, address: "127.0.0.1:7621" }
  - { id: b, address: "127.0.0.1:7622" }
  - { id: c, address: "127.0.0.1:7623" }
deployment:
  constants: { NumNodes: NodeCount, Nil: Nil }
  processes:
    Node: self
  resources:
    net: { resource: mailbox, delivery: fifo, accepts: IsMessage(message) }
    requests: input
    replies: output
  clients:
    requests:
      enqueue: [item]
      dequeue: []
    model: queue
  accept: [global-fifo]   # each mailbox has one sender
  invariants: [CopiesAgree]
  simulation:
    nodes: [2, 4]
    requests: [enqueue x, enqueue y, dequeue, dequeue, dequeue]
