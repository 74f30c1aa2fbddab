cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:24760
nodes:
  - id: a
    address: 127.0.0.1:18000
  - id: b
    address: 127.0.0.1:22006
