cluster: fixture
system: primary-backup
nodes:
  - id: a
    address: 127.0.0.1:14543
  - id: b
    address: 127.0.0.1:12953
