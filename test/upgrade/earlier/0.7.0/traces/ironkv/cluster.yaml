cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:23993
nodes:
  - id: a
    address: 127.0.0.1:17435
  - id: b
    address: 127.0.0.1:25878
