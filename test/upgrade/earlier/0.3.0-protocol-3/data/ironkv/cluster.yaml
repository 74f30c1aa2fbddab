cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:16997
nodes:
  - id: a
    address: 127.0.0.1:19110
  - id: b
    address: 127.0.0.1:18772
  - id: c
    address: 127.0.0.1:26433
  - id: d
    address: 127.0.0.1:17902
    joined: true
