cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:13271
nodes:
  - id: a
    address: 127.0.0.1:28544
  - id: b
    address: 127.0.0.1:16629
