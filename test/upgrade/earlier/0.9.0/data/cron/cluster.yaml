cluster: fixture
system: ./Cron.tla
deployment:
  constants:
    Nodes: 1..NodeCount
    RunsMax: 3
  processes:
    runner: self
    monitor: -self
  resources:
    period:
      resource: timer
      periodMs: 50
      jitterMs: 20
    pause:
      resource: timer
      periodMs: 10
      restart: label
    check:
      resource: ticker
      periodMs: 100
      idle: 0
    leader: leader
    failed:
      resource: detector
      heartbeatMs: 50
      timeoutMs: 300
    runs: persistent
  accept:
    - perfect-leader
  simulation:
    eventually: AllResigned
nodes:
  - id: a
    address: 127.0.0.1:24438
  - id: b
    address: 127.0.0.1:22277
