cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:21079
nodes:
  - id: a
    address: 127.0.0.1:19693
  - id: b
    address: 127.0.0.1:29644
  - id: c
    address: 127.0.0.1:28816
  - id: d
    address: 127.0.0.1:21407
    joined: true
