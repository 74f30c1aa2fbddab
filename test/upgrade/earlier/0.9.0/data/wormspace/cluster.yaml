cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:14277
  - id: b
    address: 127.0.0.1:21239
  - id: c
    address: 127.0.0.1:14331
