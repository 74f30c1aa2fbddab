cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:25741
nodes:
  - id: a
    address: 127.0.0.1:31517
  - id: b
    address: 127.0.0.1:29693
