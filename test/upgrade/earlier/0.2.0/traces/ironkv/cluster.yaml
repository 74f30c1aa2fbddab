cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:18478
nodes:
  - id: a
    address: 127.0.0.1:14727
  - id: b
    address: 127.0.0.1:12925
