cluster: pbkvs
system: ./pbkvs.tla
nodes:
  - { id: a, address: "127.0.0.1:7631" }
  - { id: b, address: "127.0.0.1:7632" }
  - { id: c, address: "127.0.0.1:7633" }
deployment:
  semantics: 2
  constants: { NumNodes: NodeCount, Nil: Nil }
  processes:
    ArbiterNode: 1
    ReplicaNode: self
  resources:
    net: { resource: mailbox, delivery: unordered, accepts: IsMessage(message) }
    requests: input
    replies: output
    suspected: detector
  clients:
    requests:
      get: [key]
      put: [key, value]
      del: [key]
      cas: [key, old, value]
      create: [key, value]
      cad: [key, old]
    model: kv
  invariants: [PrimaryIsCurrent, BackupsMatchPrimary]
  simulation:
    nodes: [3, 4]
    requests: [get k, get k, put k 1, put k 2, cas k 1 3, del k, put j 1, get j]
