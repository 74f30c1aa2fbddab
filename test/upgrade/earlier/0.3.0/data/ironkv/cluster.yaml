cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:18683
nodes:
  - id: a
    address: 127.0.0.1:15173
  - id: b
    address: 127.0.0.1:10132
  - id: c
    address: 127.0.0.1:20228
  - id: d
    address: 127.0.0.1:15452
    joined: true
