cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:31450
  - id: b
    address: 127.0.0.1:30008
