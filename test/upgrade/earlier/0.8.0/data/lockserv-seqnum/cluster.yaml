cluster: fixture
system: lockserv-seqnum
nodes:
  - id: a
    address: 127.0.0.1:20065
  - id: b
    address: 127.0.0.1:19827
