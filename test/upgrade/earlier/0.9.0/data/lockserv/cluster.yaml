cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:14693
  - id: b
    address: 127.0.0.1:13851
