cluster: fixture
system: lock
nodes:
  - id: a
    address: 127.0.0.1:21302
  - id: b
    address: 127.0.0.1:19467
