cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:19267
nodes:
  - id: a
    address: 127.0.0.1:23461
  - id: b
    address: 127.0.0.1:22856
