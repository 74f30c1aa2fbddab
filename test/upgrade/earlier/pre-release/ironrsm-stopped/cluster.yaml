cluster: earlier
system: ironrsm
application: kv
nodes:
  - { id: a, address: "127.83.7.1:7001" }
