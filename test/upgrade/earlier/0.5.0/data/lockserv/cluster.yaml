cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:14151
  - id: b
    address: 127.0.0.1:31100
