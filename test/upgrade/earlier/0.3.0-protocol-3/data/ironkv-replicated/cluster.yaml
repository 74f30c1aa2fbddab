cluster: fixture
system: ironkv-replicated
nodes:
  - id: a
    address: 127.0.0.1:17687
    group: g1
  - id: b
    address: 127.0.0.1:23914
    group: g1
