cluster: fixture
system: wormlog
nodes:
  - id: a
    address: 127.0.0.1:13409
  - id: b
    address: 127.0.0.1:22909
