cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:23935
  - id: b
    address: 127.0.0.1:18477
