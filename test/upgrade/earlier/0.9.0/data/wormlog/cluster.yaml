cluster: fixture
system: wormlog
nodes:
  - id: a
    address: 127.0.0.1:14683
  - id: b
    address: 127.0.0.1:15262
