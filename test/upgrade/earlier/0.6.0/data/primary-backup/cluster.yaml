cluster: fixture
system: primary-backup
nodes:
  - id: a
    address: 127.0.0.1:10221
  - id: b
    address: 127.0.0.1:13985
