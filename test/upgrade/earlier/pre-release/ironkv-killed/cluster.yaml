cluster: earlier
system: ironkv
nodes:
  - { id: a, address: "127.83.7.1:7004" }
