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
  - 127.0.0.1:28911
nodes:
  - id: a
    address: 127.0.0.1:13203
  - id: b
    address: 127.0.0.1:30184
  - id: c
    address: 127.0.0.1:25289
  - id: d
    address: 127.0.0.1:31987
    joined: true
