cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:24218
nodes:
  - id: a
    address: 127.0.0.1:15133
  - id: b
    address: 127.0.0.1:15813
  - id: c
    address: 127.0.0.1:13870
  - id: d
    address: 127.0.0.1:16333
    joined: true
