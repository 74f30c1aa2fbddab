# Three nodes on this machine. "npm run dev" starts them.
cluster: NAME
system: ./Counter.tla
nodes:
  - { id: a, address: 127.0.0.1:7501 }
  - { id: b, address: 127.0.0.1:7502 }
  - { id: c, address: 127.0.0.1:7503 }
deployment:
  semantics: 2          # operators have the same results as in the model checker
  constants: { NumNodes: NodeCount }
  processes: { P: 1, B: self }
  resources:
    net: { resource: mailbox, delivery: fifo, accepts: message \in Nat }
    requests: input
    replies: output
  clients:
    requests: { increment: [] }
    sessions: node      # the node recognizes retries, so the spec does not have to
    model: counter      # the simulator checks the clients' history against this model
  invariants: [Replicated]
  accept: [global-fifo] # the spec also passes "explore --weaken" without this assumption
