/** Ties the host code of `raft(stateMachine)` to its protocol. */
import type { EndPoint } from '../../../src/protocol/index.js';
import { type Component, table } from '../../../src/refinement/index.js';
import { MachineHost } from '../host/machine-host.js';
import type { MachineServer } from '../protocol/machine.js';
import type { AppliedCodec, Executable, MachineConstants } from '../shared/machine.js';
import { coreComponents, restoreCore } from './components.js';
import { coreHealth } from './health.js';

type Server = MachineServer<unknown>;

const components: readonly Component<MachineHost, Server>[] = [
  ...coreComponents<MachineHost, Server>(),
  {
    kind: 'whole',
    name: 'machine',
    host: (h) => [h.life, h.time, h.count],
    protocol: (s) => [s.life, s.machine.time, s.machine.count],
  },
  { kind: 'persistent', name: 'app', host: (h) => h.app, protocol: (s) => s.machine.app },
  table(
    'replies',
    (h: MachineHost) => h.replies,
    (s: Server) => s.machine.replies,
  ),
];

const restore = (host: MachineHost, { life, raft, machine }: Server): void => {
  restoreCore(host, raft);
  host.life = life;
  host.app = machine.app;
  host.time = machine.time;
  host.count = machine.count;
  for (const [client, reply] of machine.replies) host.replies.set(client, reply);
};

const noNewcomers: readonly never[] = [];

/** The `host` part of the system that replicates `executable`. */
export const hostedMachine = (executable: Executable<unknown>, codec: AppliedCodec) => ({
  createHost: (constants: MachineConstants, me: EndPoint) => new MachineHost(constants, me, executable, codec),
  components,
  restore,
  members: {
    isIn: ({ consensus: { server } }: MachineHost) =>
      server.log.configs[0]?.members.voters.some((v) => v.address === server.me && v.life === server.life) === true,
    hasLeft: () => false,
    newcomers: () => noNewcomers,
  },
  health: ({ consensus: { server }, count }: MachineHost) => ({
    ...coreHealth(server, server.log.config),
    requests: count,
  }),
  handOver: (host: MachineHost) => host.consensus.handOver(),
});
