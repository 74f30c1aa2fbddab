cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:21673
  - id: b
    address: 127.0.0.1:22412
  - id: c
    address: 127.0.0.1:20739
