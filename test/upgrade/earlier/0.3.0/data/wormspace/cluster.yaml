cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:17108
  - id: b
    address: 127.0.0.1:11262
  - id: c
    address: 127.0.0.1:30042
