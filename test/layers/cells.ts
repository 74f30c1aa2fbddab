/**
 * Two small layers for the tests. `cells` keeps write-once numbers on one server. `voting` lets clients propose a
 * number for a round, and tells each of them the number that won. Both can be built with a bug.
 */
import {
  type ActionRecord,
  actionsOf,
  actionsOfRole,
  bootSchema,
  defineObject,
  defineSystem,
  type EndPoint,
  endPoint,
  entry,
  everyPacket,
  type Host,
  holds,
  joinSchemas,
  networks,
  O,
  onceEach,
  type Packet,
  PersistentMap,
  protocolOf,
  type Random,
  roleGroups,
  rolesOf,
  type SimulatedCluster,
  type StepIo,
  schema,
  sometimes,
  type TypeOf,
  table,
} from '../../src/index.js';
import type { ObjectMessage } from '../../src/refinement/objects/object.js';

/** 0 stands for an empty cell, and for a write whose result is unknown. */
interface Cell {
  readonly value: number;
  readonly offered: readonly number[];
}

const holding = (value: number): Cell => ({ value, offered: [] });

export const cell = defineObject({
  name: 'cell',
  call: schema((S) => S.struct({ at: S.nat, value: S.int(1, 99) })),
  result: schema((S) => S.int(0, 99)),
  partOf: ({ at }) => at,
  init: holding(0),
  outcomes: (s: Cell, { value }) =>
    s.value > 0
      ? [[s, s.value]]
      : [
          [holding(value), value],
          [{ value: 0, offered: [...new Set([...s.offered, value])].sort() }, 0],
        ],
  happens: ({ offered }: Cell) => offered.map(holding),
});

const unspecified = {
  service: { name: 'none', init: 0, unspecified: true, next: O.some, justifies: () => holds, asked: () => holds },
  steps: () => [],
  abstract: () => 0,
} as const;

const lowerSchema = schema((S) =>
  S.sum('tag')({
    put: S.struct({ tag: S.literal('put'), id: S.nat, at: S.nat, value: S.int(1, 99) }),
    holds: S.struct({ tag: S.literal('holds'), id: S.nat, value: S.int(1, 99) }),
  }),
);
type Lower = TypeOf<typeof lowerSchema> | ObjectMessage<typeof cell>;

interface Server {
  readonly me: EndPoint;
  readonly values: PersistentMap<number, number>;
}

interface CellNode {
  readonly me: EndPoint;
  readonly serverAddress: EndPoint;
  readonly server: Server | null;
  readonly open: PersistentMap<number, { readonly at: number; readonly value: number; readonly caller: EndPoint }>;
  readonly resendAtMs: number;
}

/** The lower layer, without host code. With `overwrites`, a later write replaces an earlier one. */
export const cellsWith = ({ overwrites = false } = {}) => {
  const { on, onAt, at, onBoot } = actionsOf<CellNode, Lower>();
  const put = (s: CellNode, id: number, call: { at: number; value: number }): Packet<Lower> => ({
    source: s.me,
    target: s.serverAddress,
    message: { tag: 'put', id, at: call.at, value: call.value },
  });
  const store = actionsOf<Server, Lower>().on('put', (s, { source, message: { id, at: place, value: offered } }) => {
    const value = overwrites ? offered : (s.values.get(place) ?? offered);
    const sends = [{ source: s.me, target: source, message: { tag: 'holds', id, value } as const }];
    return { state: { ...s, values: s.values.set(place, value) }, sends };
  });
  const members = rolesOf(
    { cellResendMs: [30, 1, 1000, 'the time between two attempts'] },
    { server: { min: 1, max: 1, tolerates: 'none' } },
  );
  const init = ({ roles }: { roles: { server: readonly EndPoint[] } }, me: EndPoint): CellNode => ({
    me,
    serverAddress: roles.server[0] as EndPoint,
    server: roles.server.includes(me) ? { me, values: PersistentMap.empty() } : null,
    open: PersistentMap.empty(),
    resendAtMs: 0,
  });
  return defineSystem({
    ...members,
    provides: cell,
    libraries: { messages: ['put'] },
    protocol: protocolOf('cells', init, {
      boot: onBoot((s) => ({ state: { ...s, open: PersistentMap.empty() }, sends: [] })),
      ...actionsOfRole<CellNode>()('server', { store }),
      call: onAt('cellCall', (s, { source, message: { id, call } }, nowMs) => ({
        state: {
          ...s,
          open: s.open.set(id, { ...call, caller: source }),
          resendAtMs: Math.min(s.resendAtMs, nowMs + 30),
        },
        sends: [put(s, id, call)],
      })),
      resend: at(
        (s) => (s.open.size === 0 ? Infinity : s.resendAtMs),
        (s, nowMs) => ({
          state: { ...s, resendAtMs: nowMs + 30 },
          sends: [...s.open].map(([id, call]) => put(s, id, call)),
        }),
      ),
      finish: on('holds', (s, { source, message: { id, value } }) => {
        const target = s.open.get(id)?.caller;
        if (target === undefined || source !== s.serverAddress) return undefined;
        const sends = [{ source: s.me, target, message: { tag: 'cellReturn', id, result: value } as const }];
        return { state: { ...s, open: s.open.delete(id) }, sends };
      }),
    }),
    schema: joinSchemas(lowerSchema, cell.schema, bootSchema),
    fixed: ['me', 'serverAddress'],
    cluster: () => ({ history: () => ({}), remember: () => undefined, invariants: [], refinement: unspecified }),
    simulation: {
      nodes: [1, 1],
      parameters: () => ({}),
      roles: (_, count) => Array.from({ length: count }, (_, i) => (i === 0 ? ['server'] : [])),
      liveUnder: networks,
    },
  });
};

const upperSchema = schema((S) =>
  S.sum('tag')({
    propose: S.struct({ tag: S.literal('propose'), round: S.nat, value: S.int(1, 99) }),
    won: S.struct({ tag: S.literal('won'), round: S.nat, value: S.int(1, 99) }),
  }),
);
export type Upper = TypeOf<typeof upperSchema> | ObjectMessage<typeof cell> | TypeOf<typeof bootSchema>;

interface Proposal {
  readonly client: EndPoint;
  readonly round: number;
  readonly value: number;
}

interface Voter {
  readonly me: EndPoint;
  readonly nextCall: number;
  readonly calls: PersistentMap<number, Proposal>;
}

/** The bugs that `votingWith` can have: one in host and protocol alike, and three in the host alone. */
export type VotingBug = 'unknownIsWon' | 'hostSkipsId' | 'hostCallsOtherCell' | 'hostThrows';

class VoterHost implements Host<Upper, ActionRecord> {
  nextCall = 0;
  readonly calls = new Map<number, Proposal>();
  readonly #bug: VotingBug | undefined;

  constructor(bug: VotingBug | undefined) {
    this.#bug = bug;
  }

  next(io: StepIo<Upper, ActionRecord>): void {
    const packets = io.receiveAll(2);
    io.clock();
    for (const [index, packet] of packets.entries()) io.record({ action: this.#take(io, packet), index });
  }

  wakeAtMs(): number {
    return Infinity;
  }

  #take(io: StepIo<Upper, ActionRecord>, { source, message: m }: Packet<Upper>): string {
    if (m.tag === 'boot' && source === '0.0.0.0:1') {
      this.calls.clear();
      io.touch('calls');
      return 'boot';
    }
    if (m.tag === 'propose' && ![...this.calls.values()].some(({ client }) => client === source)) {
      if (this.#bug === 'hostThrows') throw new Error('no votes today');
      const id = this.nextCall;
      this.nextCall += this.#bug === 'hostSkipsId' ? 2 : 1;
      this.calls.set(id, { client: source, round: m.round, value: m.value });
      io.touch('calls', id);
      const at = m.round + Number(this.#bug === 'hostCallsOtherCell');
      io.send(io.me, { tag: 'cellCall', id, call: { at, value: m.value } });
      return 'propose';
    }
    const proposal = m.tag === 'cellReturn' ? this.calls.get(m.id) : undefined;
    if (m.tag !== 'cellReturn' || proposal === undefined) return 'ignore';
    this.calls.delete(m.id);
    io.touch('calls', m.id);
    const value = m.result || (this.#bug === 'unknownIsWon' ? proposal.value : 0);
    if (value > 0) io.send(proposal.client, { tag: 'won', round: proposal.round, value });
    return 'answer';
  }
}

const votingProtocol = (bug: VotingBug | undefined) => {
  const { on, onBoot } = actionsOf<Voter, Upper>();
  return protocolOf('voting', (_: unknown, me): Voter => ({ me, nextCall: 0, calls: PersistentMap.empty() }), {
    boot: onBoot((s) => ({ state: { ...s, calls: PersistentMap.empty() }, sends: [] })),
    propose: on('propose', (s, { source: client, message: { round, value } }) => {
      if ([...s.calls.values()].some((open) => open.client === client)) return undefined;
      const message = { tag: 'cellCall', id: s.nextCall, call: { at: round, value } } as const;
      const state = { ...s, nextCall: s.nextCall + 1, calls: s.calls.set(s.nextCall, { client, round, value }) };
      return { state, sends: [{ source: s.me, target: s.me, message }] };
    }),
    answer: on('cellReturn', (s, { message: { id, result } }) => {
      const proposal = s.calls.get(id);
      if (proposal === undefined) return undefined;
      const value = result || (bug === 'unknownIsWon' ? proposal.value : 0);
      const message = { tag: 'won', round: proposal.round, value } as const;
      const sends = value > 0 ? [{ source: s.me, target: proposal.client, message }] : [];
      return { state: { ...s, calls: s.calls.delete(id) }, sends };
    }),
  });
};

const voters = rolesOf({}, { voter: { min: 1, max: 3, tolerates: 'allButOne' } });

/** Each node and one library gets a client, which proposes its own number for one round after the other. */
const drawVoting = (
  random: Random,
): Pick<SimulatedCluster<never>, 'hosts' | 'roles' | 'libraries' | 'progress'> & {
  clients: never[];
  constants: never;
} => {
  const hosts = Array.from({ length: random.int(2, 3) }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const libraries = [endPoint('10.0.2.1:7000')];
  const rounds = new Map<EndPoint, number>();
  const clients = [...hosts, ...libraries].map((node, i) => ({
    beside: libraries.includes(node) ? node : undefined,
    start: (io: { send(target: EndPoint, m: Upper): boolean; after(ms: number, then: () => void): void }) => {
      const ask = (): void => {
        io.send(node, { tag: 'propose', round: rounds.get(node) ?? 0, value: i + 1 });
        io.after(25, ask);
      };
      ask();
    },
    receive: ({ message }: Packet<Upper>) => {
      if (message.tag === 'won') rounds.set(node, Math.max(rounds.get(node) ?? 0, message.round + 1));
    },
  }));
  return {
    constants: { nodes: hosts, parameters: {}, roles: { voter: hosts } } as never,
    hosts,
    roles: roleGroups(
      voters.roles,
      hosts.map((address) => ({ address })),
    ),
    libraries,
    clients: clients as never[],
    progress: ({ running }) => {
      const before = new Map(rounds);
      return onceEach(running, (node) => rounds.get(node) !== before.get(node), 'finish a round');
    },
  };
};

/** The upper layer, with host code. */
export const votingWith = (bug?: VotingBug) =>
  defineSystem({
    ...voters,
    uses: cell,
    libraries: { messages: [] },
    protocol: votingProtocol(bug),
    schema: joinSchemas(upperSchema, cell.schema, bootSchema),
    fixed: ['me'],
    host: async () => ({
      createHost: () => new VoterHost(bug),
      components: [
        { kind: 'whole', name: 'nextCall', host: (h: VoterHost) => h.nextCall, protocol: (s: Voter) => s.nextCall },
        table(
          'calls',
          (h: VoterHost) => h.calls,
          (s: Voter) => s.calls,
        ),
      ],
      restore: (host: VoterHost, { nextCall, calls }: Voter) => {
        host.nextCall = nextCall;
        for (const [id, proposal] of calls) host.calls.set(id, proposal);
      },
    }),
    cluster: () => ({
      history: () => ({}),
      remember: () => undefined,
      invariants: [
        everyPacket<Voter, Upper, object, 'won'>(
          'a round has one winner',
          'cells.ts',
          'won',
          (won, { sent, hosts }) => {
            const { round, value } = won.message;
            const differs = ({ source, message: m }: Packet<Upper>): boolean =>
              hosts.has(source) && m.tag === 'won' && m.round === round && m.value !== value;
            return hosts.has(won.source) && sent.tagged('won').some(differs) ? { round } : undefined;
          },
        ),
      ],
      refinement: unspecified,
    }),
    simulation: async () => ({ claims: { safeUnder: networks, liveUnder: networks }, draw: drawVoting }),
    explorations: (models) => ({
      voting: entry({
        size: { what: 'voters', min: 1, max: 2, default: 2 },
        bound: undefined,
        make: (size) => {
          const hosts = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
          return models.protocolModel({
            name: 'voting',
            constants: { nodes: hosts, parameters: {}, roles: { voter: hosts } },
            hosts,
            clientPackets: hosts.map((target, i) => ({
              source: endPoint('10.0.1.1:9000'),
              target,
              message: { tag: 'propose', round: 0, value: i + 1 } as const,
            })),
            copyHistory: () => ({}),
            renumberCalls: (s) => {
              const ids = [...s.calls.keys()];
              const calls = PersistentMap.of(ids.map((id, i) => [i, s.calls.get(id) as Proposal] as const));
              return [{ ...s, nextCall: ids.length, calls }, (id) => (ids.includes(id) ? ids.indexOf(id) : undefined)];
            },
            properties: [
              sometimes('a round is won', ({ sent }) => [...sent.values()].some((p) => p.message.tag === 'won')),
            ],
          });
        },
      }),
    }),
  });
