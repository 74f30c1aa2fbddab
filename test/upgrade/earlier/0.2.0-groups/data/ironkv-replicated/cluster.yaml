cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:17126
    group: g1
  - id: b
    address: 127.0.0.1:23151
    group: g1
