cluster: bank
system: wormtx
parameters:
  variant: E
nodes:
  - { id: east, address: 127.0.0.1:7631, role: [manager, server] }
  - { id: west, address: 127.0.0.1:7632, role: [manager, server] }
  - { id: third, address: 127.0.0.1:7633, role: server }
