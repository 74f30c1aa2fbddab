cluster: bank
system: ./Bank.tla
nodes:
  - { id: a, address: 127.0.0.1:7101 }
  - { id: b, address: 127.0.0.1:7102 }
  - { id: c, address: 127.0.0.1:7103 }
deployment:
  constants: { Tellers: 1..NodeCount, Rounds: 5 }
  processes: { teller: self }
  resources:
    balance, counter: shared
  invariants: [TicketsAreUnique]
  simulation: { nodes: [2, 4], eventually: AllDone }
