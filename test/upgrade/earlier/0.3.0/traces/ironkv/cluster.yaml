cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:30896
nodes:
  - id: a
    address: 127.0.0.1:30962
  - id: b
    address: 127.0.0.1:15572
