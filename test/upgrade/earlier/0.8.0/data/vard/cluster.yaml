cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:31051
  - id: b
    address: 127.0.0.1:24020
