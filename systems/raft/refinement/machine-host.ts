/** Ties the host code of `raft(stateMachine)` to its protocol. */
import type { EndPoint } from '../../../src/protocol/index.js';
import { type Component, type PersistentComponent, table } from '../../../src/refinement/index.js';
import { MachineHost } from '../host/machine-host.js';
import type { MachineServer } from '../protocol/machine.js';
import type { Image } from '../shared/core.js';
import type { AppliedCodec, Executable, MachineConstants } from '../shared/machine.js';
import { isSplit } from '../shared/split-image.js';
import { coreComponents, restoreCore } from './components.js';
import { coreHealth, incarnationsUnder } from './health.js';
import { memoryHealth, runningService } from './machine-service.js';

type Server = MachineServer<unknown>;

const app: PersistentComponent<MachineHost, Server> = {
  kind: 'persistent',
  name: 'app',
  host: (h) => h.app,
  protocol: (s) => s.machine.app,
};

const shapedLike = (outbound: Image | null, state: unknown): unknown =>
  outbound !== null && isSplit(outbound) ? { app: state } : state;

/** The machine's state, at the place where the snapshot that is being sent has it. */
const snapshotSource: typeof app = {
  ...app,
  host: (h) => shapedLike(h.consensus.server.outbound, h.app),
  protocol: (s) => shapedLike(s.raft.outbound, s.machine.app),
};

const components: readonly Component<MachineHost, Server>[] = [
  ...coreComponents<MachineHost, Server>(snapshotSource),
  {
    kind: 'whole',
    name: 'machine',
    host: (h) => [h.life, h.time, h.count, h.usage ?? null],
    protocol: (s) => [s.life, s.machine.time, s.machine.count, s.machine.usage ?? null],
  },
  app,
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
  host.usage = machine.usage;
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
  health: ({ consensus: { server, transfers, discardedCopies }, count, usage }: MachineHost) => ({
    ...coreHealth(server, server.log.config, server.reportedCommit),
    ...incarnationsUnder(server.log.config, server.life),
    isStarting: server.lead === null && server.reportedCommit < 0,
    requests: count,
    ...(transfers.length > 0 && { transfers }),
    ...memoryHealth(executable, usage),
    ...(discardedCopies.length > 0 && { discardedCopies }),
  }),
  activeVersion: ({ usage }: MachineHost) => (usage === undefined ? 1 : (usage.version ?? 2)),
  runningService: (host: MachineHost) => host.usage && runningService(executable, host, host.consensus.server),
  handOver: (host: MachineHost) => host.consensus.handOver(),
});
