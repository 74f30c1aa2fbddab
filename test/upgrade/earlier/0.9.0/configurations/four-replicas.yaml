# three-replicas.yaml with a fourth node, which "ironkeel member add" or "member replace" adds to the running cluster.
cluster: example
system: ironrsm
application: kv
# "ironkeel member" and "ironkeel parameter" send their admin commands from this address.
administrators:
  - 127.0.0.1:7091
nodes:
  - id: a
    address: 127.0.0.1:7001
  - id: b
    address: 127.0.0.1:7002
  - id: c
    address: 127.0.0.1:7003
  - id: d
    address: 127.0.0.1:7004
    joined: true
