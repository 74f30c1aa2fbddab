# Write-once registers on three servers, on this machine: ironkeel client --config examples/registers.yaml alloc 0 alice
cluster: registers
system: wormspace
nodes:
  - { id: a, address: 127.0.0.1:7601 }
  - { id: b, address: 127.0.0.1:7602 }
  - { id: c, address: 127.0.0.1:7603 }
parameters:
  registers: paxos # or chain
