cluster: fixture
system: lockserv-seqnum
nodes:
  - id: a
    address: 127.0.0.1:29747
  - id: b
    address: 127.0.0.1:11153
