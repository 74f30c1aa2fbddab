cluster: cron
system: ./Cron.tla
nodes:
  - { id: a, address: 127.0.0.1:7101 }
  - { id: b, address: 127.0.0.1:7102 }
  - { id: c, address: 127.0.0.1:7103 }
deployment:
  constants: { Nodes: 1..NodeCount, RunsMax: 3 }
  processes: { runner: self, monitor: -self }
  resources:
    period: { resource: timer, periodMs: 50, jitterMs: 20 }
    pause: { resource: timer, periodMs: 10, restart: label }
    check: { resource: ticker, periodMs: 100, idle: 0 }
    leader: leader
    failed: { resource: detector, heartbeatMs: 50, timeoutMs: 300 }
    runs: persistent
  accept: [perfect-leader]  # A job that sometimes runs on two nodes at once does no harm.
  simulation: { eventually: AllResigned }
