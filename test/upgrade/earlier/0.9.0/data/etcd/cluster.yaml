cluster: fixture
system: raft
application: etcd
nodes:
  - id: a
    address: 127.0.0.1:18462
