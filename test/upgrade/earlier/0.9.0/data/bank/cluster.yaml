cluster: fixture
system: ./Bank.tla
deployment:
  constants:
    Tellers: 1..NodeCount
    Rounds: 5
  processes:
    teller: self
  resources:
    balance, counter: shared
  invariants:
    - TicketsAreUnique
  simulation:
    nodes:
      - 2
      - 4
    eventually: AllDone
nodes:
  - id: a
    address: 127.0.0.1:13930
  - id: b
    address: 127.0.0.1:15386
