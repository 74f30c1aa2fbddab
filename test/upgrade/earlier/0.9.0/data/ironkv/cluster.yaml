cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:30512
nodes:
  - id: a
    address: 127.0.0.1:21274
  - id: b
    address: 127.0.0.1:28021
  - id: c
    address: 127.0.0.1:29995
  - id: d
    address: 127.0.0.1:24361
    joined: true
