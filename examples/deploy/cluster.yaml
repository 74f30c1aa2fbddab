# The three replicas of compose.yaml. A node's address is its identity, so compose.yaml assigns fixed addresses.
cluster: composed
system: ironrsm
application: kv
nodes:
  - { id: a, address: "10.77.0.11:7001" }
  - { id: b, address: "10.77.0.12:7001" }
  - { id: c, address: "10.77.0.13:7001" }
