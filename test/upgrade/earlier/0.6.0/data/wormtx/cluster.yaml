cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:11437
  - id: b
    address: 127.0.0.1:25679
