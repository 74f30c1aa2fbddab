cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:16854
nodes:
  - id: a
    address: 127.0.0.1:26669
  - id: b
    address: 127.0.0.1:27007
