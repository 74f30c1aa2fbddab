cluster: fixture
system: ironkv
administrators:
  - 127.0.0.1:12853
nodes:
  - id: a
    address: 127.0.0.1:20698
  - id: b
    address: 127.0.0.1:20337
