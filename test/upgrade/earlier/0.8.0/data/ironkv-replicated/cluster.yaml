cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:20935
    group: g1
  - id: b
    address: 127.0.0.1:18185
    group: g1
