cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:15192
nodes:
  - id: a
    address: 127.0.0.1:13690
  - id: b
    address: 127.0.0.1:28115
