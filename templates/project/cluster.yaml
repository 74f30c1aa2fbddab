# Three nodes on this machine. Run "ironkeel init" once, and start each with "ironkeel serve".
cluster: NAME
system: ./system.ts
nodes:
  - { id: a, address: 127.0.0.1:7501 }
  - { id: b, address: 127.0.0.1:7502 }
  - { id: c, address: 127.0.0.1:7503 }
