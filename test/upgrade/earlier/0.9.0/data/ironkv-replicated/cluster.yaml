cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:29739
    group: g1
  - id: b
    address: 127.0.0.1:30798
    group: g1
