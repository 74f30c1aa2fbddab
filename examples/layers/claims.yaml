cluster: claims
system: ./claims.ts
parameters:
  registers: paxos # or chain
nodes:
  - { id: a, address: 127.0.0.1:7611 }
  - { id: b, address: 127.0.0.1:7612 }
  - { id: c, address: 127.0.0.1:7613 }
