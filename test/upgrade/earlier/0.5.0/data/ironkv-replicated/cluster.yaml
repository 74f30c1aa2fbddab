cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:27394
    group: g1
  - id: b
    address: 127.0.0.1:16681
    group: g1
