cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:28240
  - id: b
    address: 127.0.0.1:11914
  - id: c
    address: 127.0.0.1:12525
