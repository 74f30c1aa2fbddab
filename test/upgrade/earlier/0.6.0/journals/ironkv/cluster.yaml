cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:15947
nodes:
  - id: a
    address: 127.0.0.1:28305
  - id: b
    address: 127.0.0.1:10204
