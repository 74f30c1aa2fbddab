cluster: program
system: raft
application: ./program.mjs
nodes:
  - { id: a, address: 127.0.0.1:9403 }
