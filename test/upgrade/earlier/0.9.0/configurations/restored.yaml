# A new cluster for "ironkeel snapshot restore", from snapshots of three-replicas.yaml. It must have a new name.
cluster: restored
system: ironrsm
application: kv
nodes:
  - id: a
    address: 127.0.0.1:7011
  - id: b
    address: 127.0.0.1:7012
  - id: c
    address: 127.0.0.1:7013
