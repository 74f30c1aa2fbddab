cluster: pages
system: ./Pages.tla
nodes:
  - { id: a, address: 127.0.0.1:7101 }
deployment:
  constants: { Names: '{"index", "about"}', Texts: STRING, Missing: Missing }
  processes: { server: a }
  resources:
    requests: input
    replies: output
    files: { resource: ./files.ts, directory: pages, missing: Missing }
  clients:
    requests: { get: [name] }
    sessions: node
  simulation: { requests: [get index, get about, get other] }
