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
  - 127.0.0.1:27103
nodes:
  - id: a
    address: 127.0.0.1:21002
  - id: b
    address: 127.0.0.1:23270
  - id: c
    address: 127.0.0.1:21543
  - id: d
    address: 127.0.0.1:17184
    joined: true
