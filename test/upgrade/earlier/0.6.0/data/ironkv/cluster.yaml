cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:13384
nodes:
  - id: a
    address: 127.0.0.1:30726
  - id: b
    address: 127.0.0.1:32539
  - id: c
    address: 127.0.0.1:16782
  - id: d
    address: 127.0.0.1:16424
    joined: true
