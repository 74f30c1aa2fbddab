cluster: fixture
system: lock
nodes:
  - id: a
    address: 127.0.0.1:10121
  - id: b
    address: 127.0.0.1:27087
