cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:20723
  - id: b
    address: 127.0.0.1:29710
