# Three replicas of the key-value store on this machine. docs/configuration.md explains every key.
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
