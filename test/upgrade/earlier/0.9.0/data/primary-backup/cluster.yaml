cluster: fixture
system: primary-backup
nodes:
  - id: a
    address: 127.0.0.1:21762
  - id: b
    address: 127.0.0.1:16044
