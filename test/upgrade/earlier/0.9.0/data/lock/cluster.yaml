cluster: fixture
system: lock
nodes:
  - id: a
    address: 127.0.0.1:25564
  - id: b
    address: 127.0.0.1:19671
