cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:28669
nodes:
  - id: a
    address: 127.0.0.1:13244
  - id: b
    address: 127.0.0.1:21996
  - id: c
    address: 127.0.0.1:11386
  - id: d
    address: 127.0.0.1:17463
    joined: true
