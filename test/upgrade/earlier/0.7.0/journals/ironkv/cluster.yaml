cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:18658
nodes:
  - id: a
    address: 127.0.0.1:31841
  - id: b
    address: 127.0.0.1:16521
