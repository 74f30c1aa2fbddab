cluster: program
system: ./system.ts
nodes:
  - { id: a, address: 127.0.0.1:9409 }
  - { id: b, address: 127.0.0.1:9410 }
