cluster: fixture
system: lockserv-reliable
nodes:
  - id: a
    address: 127.0.0.1:26682
  - id: b
    address: 127.0.0.1:28497
