cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:17246
nodes:
  - id: a
    address: 127.0.0.1:32382
  - id: b
    address: 127.0.0.1:25699
  - id: c
    address: 127.0.0.1:22254
  - id: d
    address: 127.0.0.1:11488
    joined: true
