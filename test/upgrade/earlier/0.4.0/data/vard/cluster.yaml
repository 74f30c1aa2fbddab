cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:21004
  - id: b
    address: 127.0.0.1:15613
