cluster: log
system: wormlog
nodes:
  - { id: a, address: 127.0.0.1:7621, role: server }
  - { id: b, address: 127.0.0.1:7622, role: [server, sequencer] }
  - { id: c, address: 127.0.0.1:7623, role: [server, sequencer] }
