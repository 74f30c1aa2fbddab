cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:27183
  - id: b
    address: 127.0.0.1:30081
