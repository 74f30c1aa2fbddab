# A counter on a primary and its backup, on this machine: ironkeel client --config examples/pair.yaml increment
cluster: pair
system: primary-backup
nodes:
  - id: primary
    address: 127.0.0.1:7401
  - id: backup
    address: 127.0.0.1:7402
