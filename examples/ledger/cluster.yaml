cluster: ledger
system: ironrsm
application: ./ledger.ts
administrators: ["127.0.0.1:7500"]
nodes:
  - { id: a, address: "127.0.0.1:7501" }
  - { id: b, address: "127.0.0.1:7502" }
  - { id: c, address: "127.0.0.1:7503" }
