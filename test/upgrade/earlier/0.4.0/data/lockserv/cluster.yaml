cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:30292
  - id: b
    address: 127.0.0.1:12996
