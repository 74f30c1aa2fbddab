# A sharded key-value store on three hosts of this machine. The first host owns every key at the start.
cluster: store
system: ironkv
nodes:
  - id: a
    address: 127.0.0.1:7201
  - id: b
    address: 127.0.0.1:7202
  - id: c
    address: 127.0.0.1:7203
administrators:
  - 127.0.0.1:7291
  - 127.0.0.1:7292
