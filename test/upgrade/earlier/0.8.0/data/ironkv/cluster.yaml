cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:17607
nodes:
  - id: a
    address: 127.0.0.1:12650
  - id: b
    address: 127.0.0.1:20176
  - id: c
    address: 127.0.0.1:24309
  - id: d
    address: 127.0.0.1:25282
    joined: true
