cluster: fixture
system: lockserv-reliable
nodes:
  - id: a
    address: 127.0.0.1:25416
  - id: b
    address: 127.0.0.1:25564
