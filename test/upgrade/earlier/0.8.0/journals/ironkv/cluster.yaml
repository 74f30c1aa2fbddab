cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:13390
nodes:
  - id: a
    address: 127.0.0.1:12161
  - id: b
    address: 127.0.0.1:11580
