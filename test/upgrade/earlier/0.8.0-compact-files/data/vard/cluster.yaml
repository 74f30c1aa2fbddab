cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:17382
  - id: b
    address: 127.0.0.1:17585
