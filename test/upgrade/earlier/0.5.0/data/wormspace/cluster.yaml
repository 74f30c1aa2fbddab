cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:19794
  - id: b
    address: 127.0.0.1:26876
  - id: c
    address: 127.0.0.1:27766
