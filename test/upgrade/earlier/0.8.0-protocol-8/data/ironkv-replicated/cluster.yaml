cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:10358
    group: g1
  - id: b
    address: 127.0.0.1:32765
    group: g1
