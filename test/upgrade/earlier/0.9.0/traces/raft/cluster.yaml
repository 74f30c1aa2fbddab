cluster: fixture
system: raft
application: kv
nodes:
  - id: a
    address: 127.0.0.1:27889
  - id: b
    address: 127.0.0.1:10441
