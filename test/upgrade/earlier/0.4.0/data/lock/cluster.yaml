cluster: fixture
system: lock
nodes:
  - id: a
    address: 127.0.0.1:10028
  - id: b
    address: 127.0.0.1:12700
