cluster: fixture
system: wormpaxos
application: counter
nodes:
  - id: a
    address: 127.0.0.1:30318
