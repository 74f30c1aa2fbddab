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
    address: 127.0.0.1:26082
    key: pzi1D4T8k4kYMk4tqXtjRsuAS1Adlew4dgxc7t3oSCo=
