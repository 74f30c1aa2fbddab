cluster: fixture
system: lock
nodes:
  - id: a
    address: 127.0.0.1:14440
  - id: b
    address: 127.0.0.1:32517
