cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:11482
nodes:
  - id: a
    address: 127.0.0.1:27510
  - id: b
    address: 127.0.0.1:18094
  - id: c
    address: 127.0.0.1:29433
  - id: d
    address: 127.0.0.1:19846
    joined: true
