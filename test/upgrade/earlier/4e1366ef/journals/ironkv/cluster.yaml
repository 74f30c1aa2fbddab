cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:30845
nodes:
  - id: a
    address: 127.0.0.1:17640
  - id: b
    address: 127.0.0.1:24836
