cluster: program
system: raft
application: ./program.mjs
parameters: { confirmResults: true }
nodes:
  - { id: a, address: 127.0.0.1:9403 }
