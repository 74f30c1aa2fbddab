cluster: fixture
system: primary-backup
nodes:
  - id: a
    address: 127.0.0.1:25404
  - id: b
    address: 127.0.0.1:25736
