cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:14235
  - id: b
    address: 127.0.0.1:23435
