cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:27173
  - id: b
    address: 127.0.0.1:21251
