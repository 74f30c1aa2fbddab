cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:24696
    group: g1
  - id: b
    address: 127.0.0.1:30171
    group: g1
