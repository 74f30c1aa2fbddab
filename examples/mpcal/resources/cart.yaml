cluster: cart
system: ./Cart.tla
nodes:
  - { id: a, address: 127.0.0.1:7101 }
  - { id: b, address: 127.0.0.1:7102 }
  - { id: c, address: 127.0.0.1:7103 }
deployment:
  semantics: 2
  constants: { Shoppers: 1..NodeCount }
  processes: { shopper: self }
  resources:
    cart: set
    finished: { resource: counter, merge: 'MergeCounts(a, b)' }
  simulation: { nodes: [2, 4], eventually: AllDone }
