# Three nodes on this machine. "npm run dev" starts them.
cluster: NAME
system: ./system.ts
nodes:
  - { id: a, address: 127.0.0.1:7501 }
  - { id: b, address: 127.0.0.1:7502 }
  - { id: c, address: 127.0.0.1:7503 }
