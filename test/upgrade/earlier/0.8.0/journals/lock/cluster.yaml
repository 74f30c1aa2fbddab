cluster: fixture
system: lock
parameters:
  holdMs: 300
nodes:
  - id: a
    address: 127.0.0.1:13930
  - id: b
    address: 127.0.0.1:24190
