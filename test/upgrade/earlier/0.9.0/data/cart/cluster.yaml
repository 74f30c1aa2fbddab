cluster: fixture
system: ./Cart.tla
deployment:
  semantics: 2
  constants:
    Shoppers: 1..NodeCount
  processes:
    shopper: self
  resources:
    cart: set
    finished:
      resource: counter
      merge: MergeCounts(a, b)
  simulation:
    nodes:
      - 2
      - 4
    eventually: AllDone
nodes:
  - id: a
    address: 127.0.0.1:24827
  - id: b
    address: 127.0.0.1:11601
