cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:27792
nodes:
  - id: a
    address: 127.0.0.1:17829
  - id: b
    address: 127.0.0.1:10508
  - id: c
    address: 127.0.0.1:23213
  - id: d
    address: 127.0.0.1:18524
    joined: true
