# Three replicas of the key-value store, each with a Redis gateway. Start them with: docker compose up --build --detach
# Then, once: docker compose exec a ironkeel init --config /cluster.yaml --data-dir /data/a
# They use --trust-network because their network is private. On a shared network, see docs/guides/secure.md.
x-node: &node
  # No "image": the services build in parallel, and would compete for one tag.
  build: .
  # "on-failure" would leave the nodes down after a restart of Docker or of the machine.
  restart: unless-stopped
  stop_grace_period: 60s
  # The store's quota follows this limit. docs/guides/deploy.md says how to choose it.
  # mem_limit: 2g

services:
  a:
    <<: *node
    command: serve --config /cluster.yaml --node a --data-dir /data/a --auto-join --metrics 9464 --resp 0.0.0.0:6379 --trust-network
    volumes: ["./cluster.yaml:/cluster.yaml:ro", "a:/data"]
    ports: ["127.0.0.1:6379:6379"]
  b:
    <<: *node
    command: serve --config /cluster.yaml --node b --data-dir /data/b --auto-join --metrics 9464 --resp 0.0.0.0:6379 --trust-network
    volumes: ["./cluster.yaml:/cluster.yaml:ro", "b:/data"]
    ports: ["127.0.0.1:6380:6379"]
  c:
    <<: *node
    command: serve --config /cluster.yaml --node c --data-dir /data/c --auto-join --metrics 9464 --resp 0.0.0.0:6379 --trust-network
    volumes: ["./cluster.yaml:/cluster.yaml:ro", "c:/data"]
    ports: ["127.0.0.1:6381:6379"]

volumes: { a: , b: , c: }
