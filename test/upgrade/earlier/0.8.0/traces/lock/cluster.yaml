cluster: fixture
system: lock
parameters:
  holdMs: 300
nodes:
  - id: a
    address: 127.0.0.1:13497
  - id: b
    address: 127.0.0.1:29930
