cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:21359
nodes:
  - id: a
    address: 127.0.0.1:21300
  - id: b
    address: 127.0.0.1:23330
  - id: c
    address: 127.0.0.1:29080
  - id: d
    address: 127.0.0.1:13031
    joined: true
