cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:25637
    group: g1
  - id: b
    address: 127.0.0.1:32260
    group: g1
