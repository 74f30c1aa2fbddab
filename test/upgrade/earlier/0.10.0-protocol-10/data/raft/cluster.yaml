cluster: fixture
system: raft
application: kv
nodes:
  - id: a
    address: 127.0.0.1:29595
  - id: b
    address: 127.0.0.1:21581
