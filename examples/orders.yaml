# One node of a service with events, on this machine.
cluster: orders
system: raft
application: ./orders.mjs
nodes:
  - { id: a, address: 127.0.0.1:7041 }
