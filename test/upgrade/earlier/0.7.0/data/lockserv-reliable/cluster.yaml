cluster: fixture
system: lockserv-reliable
nodes:
  - id: a
    address: 127.0.0.1:27924
  - id: b
    address: 127.0.0.1:15429
