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
nodes:
  - id: a
    address: 127.0.0.1:31309
    key: 5EDupTkllnT7C+SZVLRR2o8w59shwiRuScQ2DeexkEA=
