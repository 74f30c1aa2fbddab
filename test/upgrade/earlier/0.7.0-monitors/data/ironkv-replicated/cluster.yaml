cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:13845
    group: g1
  - id: b
    address: 127.0.0.1:32730
    group: g1
