cluster: fixture
system: ironrsm
application: kv
nodes:
  - id: a
    address: 127.0.0.1:14405
