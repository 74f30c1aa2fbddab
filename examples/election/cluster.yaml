# Three nodes on this machine. Run "ironkeel init" once, and start each with "ironkeel serve".
cluster: election
system: ./system.ts
nodes:
  - { id: a, address: 127.0.0.1:7601 }
  - { id: b, address: 127.0.0.1:7602 }
  - { id: c, address: 127.0.0.1:7603 }
