cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:21577
  - id: b
    address: 127.0.0.1:21157
  - id: c
    address: 127.0.0.1:10694
