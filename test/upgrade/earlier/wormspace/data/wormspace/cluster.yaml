cluster: fixture
system: wormspace
parameters:
  registers: chain
nodes:
  - id: a
    address: 127.0.0.1:24891
  - id: b
    address: 127.0.0.1:17552
  - id: c
    address: 127.0.0.1:10276
