cluster: fixture
system: ironrsm
application: counter
parameters:
  logLengthMax: 8
  catchUpOpsMax: 4
  retainOpsMax: 6
  heartbeatPeriodMs: 500
  quietHeartbeatPeriodMs: 2000
  viewTimeoutMs: 1500
  retransmitPeriodMs: 300
keys:
  clients: any
nodes:
  - id: a
    address: 127.0.0.1:21572
    key: YfqwNem7nu4KN3BeENhPUOiiJBY1wxU9MWwaOcQgvwo=
