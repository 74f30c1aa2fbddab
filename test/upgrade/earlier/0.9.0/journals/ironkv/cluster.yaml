cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:10464
nodes:
  - id: a
    address: 127.0.0.1:23475
  - id: b
    address: 127.0.0.1:16142
