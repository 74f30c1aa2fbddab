cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:21114
    group: g1
  - id: b
    address: 127.0.0.1:15367
    group: g1
