cluster: fixture
system: ironkv
parameters:
  delegateKeysMax: 4
  sessionsMax: 8
  sessionsPerMessageMax: 1
  resendMs: 400
administrators:
  - 127.0.0.1:13532
nodes:
  - id: a
    address: 127.0.0.1:28862
  - id: b
    address: 127.0.0.1:22278
  - id: c
    address: 127.0.0.1:14075
  - id: d
    address: 127.0.0.1:16624
    joined: true
