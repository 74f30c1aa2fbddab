cluster: fixture
system: raft
application: kv
nodes:
  - id: a
    address: 127.0.0.1:14789
  - id: b
    address: 127.0.0.1:24658
