cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:25010
    group: g1
  - id: b
    address: 127.0.0.1:24247
    group: g1
