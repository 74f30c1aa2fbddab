cluster: fixture
system: raft
application: kv
nodes:
  - id: a
    address: 127.0.0.1:19352
  - id: b
    address: 127.0.0.1:24293
