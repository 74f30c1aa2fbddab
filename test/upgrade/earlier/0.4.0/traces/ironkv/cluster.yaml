cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:26368
nodes:
  - id: a
    address: 127.0.0.1:20339
  - id: b
    address: 127.0.0.1:31266
