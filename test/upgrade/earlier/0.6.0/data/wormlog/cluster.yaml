cluster: fixture
system: wormlog
nodes:
  - id: a
    address: 127.0.0.1:25722
  - id: b
    address: 127.0.0.1:32094
