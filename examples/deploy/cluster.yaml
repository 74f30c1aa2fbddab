# The three replicas of compose.yaml. Each is known by the name of its service.
cluster: composed
system: ironrsm
application: kv
nodes:
  - { id: a, address: "a:7001" }
  - { id: b, address: "b:7001" }
  - { id: c, address: "c:7001" }
# Run admin commands in one of these containers, with docker compose exec.
administrators: ["a:7100", "b:7100", "c:7100"]
