cluster: program
system: raft
application: ./program.mjs
nodes:
  - { id: a, address: 127.0.0.1:9403 }
  - { id: b, address: 127.0.0.1:9409 }
  - { id: c, address: 127.0.0.1:9410 }
