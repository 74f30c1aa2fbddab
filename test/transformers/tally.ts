/** A server that counts each copy of a request that its clients send: right only where nothing is repeated. */

import { defineSystem } from '../../src/define/define-system.js';
import { membersOf } from '../../src/define/members.js';
import { schema, type TypeOf } from '../../src/network/codec/schema.js';
import { actionsOf, protocolOf } from '../../src/protocol/actions.js';
import { async, ordered } from '../../src/protocol/network.js';
import type { ClusterModel } from '../../src/refinement/cluster/cluster.js';
import { holds } from '../../src/spec/check.js';
import type { Members } from '../../src/spec/constants.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';

const tallySchema = schema((S) =>
  S.sum('tag')({
    add: S.struct({ tag: S.literal('add'), nonce: S.nat }),
    added: S.struct({ tag: S.literal('added'), nonce: S.nat, count: S.nat }),
  }),
);
type TallyMessage = TypeOf<typeof tallySchema>;

interface Tally {
  readonly me: EndPoint;
  readonly count: number;
}

const { on } = actionsOf<Tally, TallyMessage>();

const protocol = protocolOf('tally', (_: Members<Record<never, never>>, me: EndPoint): Tally => ({ me, count: 0 }), {
  add: on('add', ({ me, count }, { source, message: { nonce } }) => ({
    state: { me, count: count + 1 },
    sends: [{ source: me, target: source, message: { tag: 'added', nonce, count: count + 1 } }],
  })),
});

/** The history is the greatest count that anybody was told. */
const cluster = (): ClusterModel<Tally, TallyMessage, { told: number }, number, 'add'> => ({
  history: () => ({ told: 0 }),
  remember: (history, { sends }) => {
    for (const { message } of sends) if (message.tag === 'added') history.told = Math.max(history.told, message.count);
  },
  invariants: [],
  refinement: {
    service: { name: 'tally', init: 0, next: (count) => O.some(count + 1), justifies: () => holds, asked: () => holds },
    steps: (_, { before, after }) => (before?.count === after?.count ? [] : ['add']),
    abstract: ({ history }) => history.told,
  },
});

export const tally = defineSystem({
  ...membersOf({}, [1, 1]),
  protocol,
  schema: tallySchema,
  fixed: ['me'],
  cluster,
  asks: ['increment'],
  clients: ({ nodes }) => ({
    targets: nodes,
    request: (_, nonce) => ({ tag: 'add', nonce }) as const,
    answer: (_, nonce, m) => (m.tag === 'added' && m.nonce === nonce ? m.count : undefined),
    model: 'counter',
    call: ({ message }) => (message.tag === 'add' ? { op: 'increment', args: [] } : undefined),
  }),
  simulation: { nodes: [1, 1], parameters: () => ({}), safeUnder: [ordered, async], liveUnder: [ordered, async] },
});
