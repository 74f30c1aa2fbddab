cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:10100
    group: g1
  - id: b
    address: 127.0.0.1:11538
    group: g1
