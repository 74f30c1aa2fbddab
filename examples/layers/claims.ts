/** Claims: the first name that claims a slot owns it for good. docs/extend.md explains this file. */
import {
  actionsOf,
  bootSchema,
  type Call,
  checkedBy,
  defineSystem,
  E,
  type EndPoint,
  everyPacket,
  holds,
  joinSchemas,
  membersOf,
  networks,
  O,
  PersistentMap,
  protocolOf,
  schema,
  stack,
  type TypeOf,
  wordsOf,
} from 'ironkeel';
import { registerSchema } from 'ironkeel/systems/wormspace/shared';
import { registers } from 'ironkeel/systems/wormspace/spec';
import { wormspace } from 'ironkeel/systems/wormspace/system';

const claimSchema = joinSchemas(
  schema((S) =>
    S.sum('tag')({
      claim: S.struct({ tag: S.literal('claim'), seqno: S.nat, slot: S.int(0, 9999), name: S.text(32) }),
      owned: S.struct({ tag: S.literal('owned'), seqno: S.nat, slot: S.int(0, 9999), name: S.text(32) }),
    }),
  ),
  registerSchema,
  bootSchema,
);
type Message = TypeOf<typeof claimSchema>;

interface Waiting {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly slot: number;
}

interface Node {
  readonly me: EndPoint;
  readonly nextCall: number;
  readonly calls: PersistentMap<number, Waiting>;
}

const { on, onBoot } = actionsOf<Node, Message>();

const init = (_: unknown, me: EndPoint): Node => ({ me, nextCall: 0, calls: PersistentMap.empty() });

const protocol = protocolOf('claims', init, {
  // The layer below forgets its open calls when the process restarts. The clients will retry.
  boot: onBoot((s) => ({ state: { ...s, calls: PersistentMap.empty() }, sends: [] })),
  claim: on('claim', (s, { source: client, message: { seqno, slot, name } }) => {
    if ([...s.calls.values()].some((waiting) => waiting.client === client)) return undefined;
    const call = { op: 'alloc', segment: slot, owner: new TextEncoder().encode(name) } as const;
    return {
      state: { ...s, nextCall: s.nextCall + 1, calls: s.calls.set(s.nextCall, { client, seqno, slot }) },
      sends: [{ source: s.me, target: s.me, message: { tag: 'registerCall', id: s.nextCall, call } }],
    };
  }),
  answer: on('registerReturn', (s, { message: { id, result } }) => {
    const waiting = s.calls.get(id);
    if (waiting === undefined) return undefined;
    const state = { ...s, calls: s.calls.delete(id) };
    // Only `written` says who won. After any other result the client gets no reply, and retries.
    if (result.is !== 'written') return { state, sends: [] };
    const { client, seqno, slot } = waiting;
    const name = new TextDecoder().decode(result.value);
    return { state, sends: [{ source: s.me, target: client, message: { tag: 'owned', seqno, slot, name } }] };
  }),
});

const oneOwner = everyPacket<Node, Message, object, 'owned'>(
  'a slot has one owner',
  'claims.ts',
  'owned',
  (p, cluster) => {
    const { slot, name } = p.message;
    const told = cluster.sent.tagged('owned').filter(({ source }) => cluster.hosts.has(source));
    const differs = told.some(({ message: m }) => m.tag === 'owned' && m.slot === slot && m.name !== name);
    return differs && cluster.hosts.has(p.source) ? { slot } : undefined;
  },
);

/** What clients may observe of one slot, whose state is its owner. */
const firstClaimWins = checkedBy<string | null, Call, string>({
  name: 'claims',
  init: null,
  partition: ({ key }) => key,
  step: (owner, { args: [name] }, told) => {
    const next = owner ?? String(name);
    return told === undefined || told === next ? O.some(next) : O.none;
  },
  stateKey: (owner) => JSON.stringify(owner),
  describe: ({ key, args }, told) => `claim ${key} ${args[0]} -> ${told}`,
  describeState: String,
  read: (op, told) => E.right({ op, output: told === undefined ? undefined : String(told) }),
});

/** The upper layer alone. The simulator and the model checker run it on the spec of the registers. */
export const layer = defineSystem({
  ...membersOf({}, [1, 9]),
  uses: registers,
  protocol,
  schema: claimSchema,
  fixed: ['me'],
  cluster: () => ({
    history: () => ({}),
    remember: () => undefined,
    invariants: [oneOwner],
    refinement: {
      service: { name: 'claims', init: 0, unspecified: true, next: O.some, justifies: () => holds, asked: () => holds },
      steps: () => [],
      abstract: () => 0,
    },
  }),
  asks: ['claim 1 alice', 'claim 1 bob'],
  askArguments: { claim: ['SLOT', 'NAME'] },
  clients: ({ nodes }) => ({
    ...firstClaimWins,
    targets: nodes,
    request: (asked, seqno) => {
      const [, slot, name = ''] = wordsOf(asked);
      return { tag: 'claim', seqno, slot: Number(slot), name } as const;
    },
    answer: (_, seqno, m) => (m.tag === 'owned' && m.seqno === seqno ? m.name : undefined),
    call: ({ message: m }) => (m.tag === 'claim' ? { op: 'claim', key: String(m.slot), args: [m.name] } : undefined),
  }),
  simulation: { nodes: [3, 3], parameters: () => ({}), liveUnder: networks },
  explorations: {
    size: { what: 'nodes', min: 1, max: 2, default: 1 },
    model: (nodes) => ({
      constants: { nodes, parameters: {} },
      within: ({ hosts }) => [...hosts.values()].every(({ nextCall }) => nextCall <= 3),
    }),
  },
});

export default stack(layer, wormspace);
