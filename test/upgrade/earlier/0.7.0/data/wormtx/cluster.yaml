cluster: fixture
system: wormtx
nodes:
  - id: a
    address: 127.0.0.1:12580
  - id: b
    address: 127.0.0.1:22916
