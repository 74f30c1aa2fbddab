cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:28975
    group: g1
  - id: b
    address: 127.0.0.1:22841
    group: g1
