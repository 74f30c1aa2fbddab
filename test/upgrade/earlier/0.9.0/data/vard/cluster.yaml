cluster: fixture
system: vard
nodes:
  - id: a
    address: 127.0.0.1:17683
  - id: b
    address: 127.0.0.1:23286
