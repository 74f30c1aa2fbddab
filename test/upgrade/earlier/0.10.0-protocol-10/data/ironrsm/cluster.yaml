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
  - 127.0.0.1:19160
nodes:
  - id: a
    address: 127.0.0.1:30313
  - id: b
    address: 127.0.0.1:32563
  - id: c
    address: 127.0.0.1:14762
  - id: d
    address: 127.0.0.1:17143
    joined: true
