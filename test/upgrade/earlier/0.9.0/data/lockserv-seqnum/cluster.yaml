cluster: fixture
system: lockserv-seqnum
nodes:
  - id: a
    address: 127.0.0.1:25817
  - id: b
    address: 127.0.0.1:10780
