cluster: fixture
system: wormlog
nodes:
  - id: a
    address: 127.0.0.1:28254
  - id: b
    address: 127.0.0.1:30905
