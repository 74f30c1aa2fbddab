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
  - 127.0.0.1:18289
nodes:
  - id: a
    address: 127.0.0.1:26163
  - id: b
    address: 127.0.0.1:30565
  - id: c
    address: 127.0.0.1:16758
  - id: d
    address: 127.0.0.1:21991
    joined: true
