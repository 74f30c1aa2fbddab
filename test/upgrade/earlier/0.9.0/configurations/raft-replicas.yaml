# Three replicas of the key-value store on Raft, on this machine.
cluster: raft-example
system: raft
application: kv
administrators:
  - 127.0.0.1:7191
nodes:
  - { id: a, address: 127.0.0.1:7101 }
  - { id: b, address: 127.0.0.1:7102 }
  - { id: c, address: 127.0.0.1:7103 }
