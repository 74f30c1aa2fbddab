cluster: fixture
system: ironrsm
application: kv
parameters:
  logLengthMax: 8
  catchUpOpsMax: 4
  retainOpsMax: 6
  heartbeatPeriodMs: 500
  quietHeartbeatPeriodMs: 2000
  viewTimeoutMs: 1500
  retransmitPeriodMs: 300
administrators:
  - 127.0.0.1:22535
nodes:
  - id: a
    address: 127.0.0.1:18217
  - id: b
    address: 127.0.0.1:13697
  - id: c
    address: 127.0.0.1:13363
  - id: d
    address: 127.0.0.1:16540
    joined: true
