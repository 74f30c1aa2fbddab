# A lock that circulates among three nodes on this machine.
cluster: ring
system: lock
nodes:
  - id: a
    address: 127.0.0.1:7101
  - id: b
    address: 127.0.0.1:7102
  - id: c
    address: 127.0.0.1:7103
parameters:
  holdMs: 200
