cluster: fixture
system: lockserv
nodes:
  - id: a
    address: 127.0.0.1:22397
  - id: b
    address: 127.0.0.1:20821
