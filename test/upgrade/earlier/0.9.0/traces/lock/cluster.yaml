cluster: fixture
system: lock
parameters:
  holdMs: 300
nodes:
  - id: a
    address: 127.0.0.1:18786
  - id: b
    address: 127.0.0.1:31209
