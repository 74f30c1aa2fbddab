# A sharded key-value store on this machine, in which each key has three copies. Group g1 owns every key at the start.
cluster: shop
system: ironkv
administrators: [127.0.0.1:7391]
nodes:
  - { id: a, address: 127.0.0.1:7301, group: g1 }
  - { id: b, address: 127.0.0.1:7302, group: g1 }
  - { id: c, address: 127.0.0.1:7303, group: g1 }
  # Not part of the cluster until you run "ironkeel group add g2".
  - { id: d, address: 127.0.0.1:7304, group: g2, joined: true }
  - { id: e, address: 127.0.0.1:7305, group: g2, joined: true }
  - { id: f, address: 127.0.0.1:7306, group: g2, joined: true }
