/**
 * A key-value store from event handlers. The last node is the leader, and the others redirect clients to it. At random
 * intervals the leader announces how many writes it has done. A follower keeps that number only in memory.
 *
 *     npx ironkeel simulate ./examples/handlers-store.ts
 */
import { type EndPoint, endPoint, networks, O, PersistentMap, schema } from 'ironkeel';
import { type Call, type CallModel, type Result, readerOf } from 'ironkeel/checks';
import { handlers } from 'ironkeel/transformers';

interface Store {
  readonly table: PersistentMap<string, string>;
  readonly writes: number;
  /** Volatile: the highest number of writes that the leader has announced to this process. */
  readonly announced: number;
}

const leaderOf = (nodes: readonly EndPoint[]): EndPoint => nodes.at(-1) as EndPoint;

/** The model of one key: both operations return the value that they found. */
const swapModel: CallModel<string | null, Call, Result> = {
  name: 'swap',
  init: null,
  step: (value, { op, args }, output) =>
    output !== undefined && output !== value ? O.none : O.some(op === 'put' ? String(args[0]) : value),
  stateKey: (value) => JSON.stringify(value),
  partition: ({ key }) => key,
  describe: ({ op, key, args }, output) => `${op} ${key} ${args.join(' ')} -> ${output}`,
  describeState: String,
  read: readerOf('swap', {
    put: { keyed: true, args: [1, 1], result: 'value' },
    get: { keyed: true, args: [0, 0], result: 'value' },
  }),
};

const messages = schema((S) => S.sum('tag')({ announce: S.struct({ tag: S.literal('announce'), writes: S.nat }) }));
const input = schema((S) => S.struct({ key: S.text(64), value: S.nullable(S.text(256)) }));
const output = schema((S) => S.nullable(S.text(256)));

export const store = handlers({
  name: 'handlers-store',
  nodes: [1, 5],
  parameters: { announceMs: [100, 0, 60_000, 'the leader announces its writes after this long, or up to twice that'] },
  messages,
  clients: {
    input,
    output,
    askArguments: { put: ['KEY', 'VALUE'], get: ['KEY'] },
    asks: ['put a 1', 'get a', 'put a 2', 'put b 1', 'get b'],
    parse: ([, key = '', value]) => ({ key, value: value ?? null }),
    result: (output) => output,
    model: swapModel,
    call: ({ key, value }) => (value === null ? { op: 'get', key, args: [] } : { op: 'put', key, args: [value] }),
  },

  init: (): Store => ({ table: PersistentMap.empty(), writes: 0, announced: 0 }),
  reboot: (state) => ({ ...state, announced: 0 }),
  onStart: (state, { me, nodes, setTimeout }) => {
    if (me === leaderOf(nodes)) setTimeout(0);
    return state;
  },
  onInput: (state, { key, value }, request, { me, nodes, reply, redirect }) => {
    if (me !== leaderOf(nodes)) {
      redirect(request, leaderOf(nodes));
      return state;
    }
    reply(request, state.table.get(key) ?? null);
    return value === null ? state : { ...state, table: state.table.set(key, value), writes: state.writes + 1 };
  },
  onMessage: (state, { writes }) => ({ ...state, announced: Math.max(state.announced, writes) }),
  onTimeout: (state, { parameters: { announceMs }, broadcast, setTimeout, random }) => {
    broadcast({ tag: 'announce', writes: state.writes });
    setTimeout(random(announceMs, 2 * announceMs));
    return state;
  },

  invariants: {
    'no node has heard of more writes than the leader did': (states) => {
      const writes = Math.max(...[...states.values()].map((state) => state.writes));
      const ahead = [...states].find(([, { announced }]) => announced > writes);
      return ahead && { node: ahead[0], announced: ahead[1].announced, writes };
    },
  },
  simulation: {
    nodes: [2, 4],
    parameters: (random) => ({ announceMs: random.int(5, 50) }),
    liveUnder: networks.filter(({ crashes }) => !crashes),
  },
  explorations: {
    size: { what: 'nodes', min: 2, max: 3, default: 2 },
    model: (nodes) => ({
      constants: { nodes, parameters: { announceMs: 0 } },
      clientPackets: ['1', '2'].map((value, seqno) => ({
        source: endPoint('10.0.1.1:9000'),
        target: leaderOf(nodes),
        message: { tag: 'input', seqno, input: { key: 'a', value } },
      })),
    }),
  },
});
