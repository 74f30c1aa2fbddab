cluster: fixture
system: ./raftkvs.tla
deployment:
  constants:
    NumServers: NodeCount
    BatchMax: 64
    LogMax: 66
    PendingMax: 1024
    Nil: Nil
  processes:
    Node: self
  resources:
    net:
      resource: mailbox
      delivery: lossy
      accepts: IsMessage(message)
    requests: input
    replies: output
    electionTimer:
      resource: timer
      periodMs: 5 * HeartbeatMs
      jitterMs: 5 * HeartbeatMs
    heartbeatTimer:
      resource: timer
      periodMs: HeartbeatMs
    snapshotTimer:
      resource: timer
      periodMs: 20 * HeartbeatMs
  clients:
    requests:
      get:
        - key
      put:
        - key
        - value
      del:
        - key
      cas:
        - key
        - old
        - value
      create:
        - key
        - value
      cad:
        - key
        - old
    model: kv
  invariants:
    - OneLeaderPerTerm
    - CommittedEntriesAgree
    - CommittedOnQuorum
    - LeadersAreComplete
    - StoresAgree
    - AckedWasSent
  simulation:
    nodes:
      - 3
      - 5
    constants:
      BatchMax: 2
      LogMax: 4
      HeartbeatMs: 15
    requests:
      - get k
      - get k
      - put k 1
      - put k 2
      - cas k 1 3
      - del k
      - put j 1
      - get j
    tolerates: minority
keys:
  clients: any
nodes:
  - id: a
    address: 127.0.0.1:15777
    key: LFePKeSFq8ZbpimQvAlhm7zdbnFzP75uKWdvdZVkzE8=
  - id: b
    address: 127.0.0.1:28205
    key: zk6CPsXBbmSPrruE4SwfPu35F5sDQpa6seUMNXT4bw0=
