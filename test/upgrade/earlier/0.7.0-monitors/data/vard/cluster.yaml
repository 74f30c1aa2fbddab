cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:29598
  - id: b
    address: 127.0.0.1:19425
