cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:11081
nodes:
  - id: a
    address: 127.0.0.1:13056
  - id: b
    address: 127.0.0.1:26362
  - id: c
    address: 127.0.0.1:14556
  - id: d
    address: 127.0.0.1:19760
    joined: true
