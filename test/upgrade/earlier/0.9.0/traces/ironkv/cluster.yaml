cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:25205
nodes:
  - id: a
    address: 127.0.0.1:26843
  - id: b
    address: 127.0.0.1:19303
