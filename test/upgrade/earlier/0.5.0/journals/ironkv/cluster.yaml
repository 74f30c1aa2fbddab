cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:15093
nodes:
  - id: a
    address: 127.0.0.1:19147
  - id: b
    address: 127.0.0.1:21511
