cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:11729
nodes:
  - id: a
    address: 127.0.0.1:26213
  - id: b
    address: 127.0.0.1:17611
