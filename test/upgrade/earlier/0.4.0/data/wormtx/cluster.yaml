cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:10454
  - id: b
    address: 127.0.0.1:11686
