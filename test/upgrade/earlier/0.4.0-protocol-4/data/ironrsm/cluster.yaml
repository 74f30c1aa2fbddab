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
  - 127.0.0.1:25673
nodes:
  - id: a
    address: 127.0.0.1:30537
  - id: b
    address: 127.0.0.1:30783
  - id: c
    address: 127.0.0.1:18505
  - id: d
    address: 127.0.0.1:13692
    joined: true
