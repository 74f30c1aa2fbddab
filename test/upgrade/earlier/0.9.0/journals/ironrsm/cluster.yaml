cluster: fixture
system: ironrsm
application: kv
parameters:
  heartbeatPeriodMs: 500
  quietHeartbeatPeriodMs: 2000
  viewTimeoutMs: 5000
nodes:
  - id: a
    address: 127.0.0.1:15062
  - id: b
    address: 127.0.0.1:11509
