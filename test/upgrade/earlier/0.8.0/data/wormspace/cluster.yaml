cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:12889
  - id: b
    address: 127.0.0.1:22409
  - id: c
    address: 127.0.0.1:32101
