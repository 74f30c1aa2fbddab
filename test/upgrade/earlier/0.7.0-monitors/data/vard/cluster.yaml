cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:22324
  - id: b
    address: 127.0.0.1:25324
