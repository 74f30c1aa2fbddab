cluster: fixture
system: wormlog
nodes:
  - id: a
    address: 127.0.0.1:30340
  - id: b
    address: 127.0.0.1:27284
