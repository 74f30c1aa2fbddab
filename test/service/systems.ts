/** Small systems on `service`, written as a user would. */

import { handlers } from '../../src/define/transformers/index.js';
import {
  type ActionRecord,
  actionsOf,
  defineSystem,
  type EndPoint,
  messagesOf,
  PersistentMap,
  protocolOf,
  S,
  type StepIo,
  service,
  type TypeOf,
} from '../../src/index.js';

const job = S.struct({ name: S.text(16), weight: S.int(0, 9) });

export const queue = service({
  name: 'queue',
  init: [] as readonly TypeOf<typeof job>[],
  requests: {
    enqueue: { args: { job }, apply: (jobs, { job }) => [[...jobs, job], 'ok'] },
    dequeue: { returns: S.nullable(job), apply: (jobs) => [jobs.slice(1), jobs[0] ?? null] },
    size: { returns: S.nat, read: (jobs) => jobs.length },
  },
});

/** The last node holds the queue, and the others redirect. `stored` may damage the queue after each request. */
export const queueServer = (stored = (jobs: typeof queue.init) => jobs) =>
  handlers({
    name: 'queue',
    nodes: [2, 3],
    api: queue,
    init: () => queue.init,
    onInput: (jobs, input, request, { me, nodes, reply, redirect }) => {
      if (me !== nodes.at(-1)) {
        redirect(request, nodes.at(-1) as EndPoint);
        return jobs;
      }
      const [next, result] = queue.apply(jobs, input);
      reply(request, result);
      return stored(next);
    },
  });

export const counter = service({
  name: 'counter',
  init: 0,
  requests: { next: { returns: S.nat, apply: (count) => [count + 1, count + 1] } },
});

type Message = TypeOf<typeof counter.messages>;
type Reply = Extract<Message, { tag: 'nextReply' }>;

interface Node {
  readonly me: EndPoint;
  readonly count: number;
  readonly last: PersistentMap<EndPoint, Reply>;
}

const protocol = protocolOf('counter', (_: unknown, me): Node => ({ me, count: 0, last: PersistentMap.empty() }), {
  answer: actionsOf<Node, Message>().on('next', (s, { source, message: { seqno } }) => {
    const last = s.last.get(source);
    if (seqno < (last?.seqno ?? 0)) return undefined;
    const message: Reply = last?.seqno === seqno ? last : { tag: 'nextReply', seqno, result: s.count + 1 };
    const state = { ...s, count: Math.max(s.count, message.result), last: s.last.set(source, message) };
    return { state, sends: [{ source: s.me, target: source, message }] };
  }),
});

/** With a `stride` other than 1, the host's count is wrong after its first reply. */
const counterHost = (stride: number) => ({
  count: 0,
  last: new Map<EndPoint, Reply>(),
  wakeAtMs: () => Infinity,
  next(io: StepIo<Message, ActionRecord>): void {
    for (const [index, { source, message }] of io.receiveAll(8).entries()) {
      const known = this.last.get(source)?.seqno ?? -1;
      const isIgnored = message.tag !== 'next' || message.seqno < known;
      io.record({ action: isIgnored ? 'ignore' : 'answer', index });
      if (isIgnored) continue;
      if (message.seqno > known) {
        this.last.set(source, { tag: 'nextReply', seqno: message.seqno, result: this.count + 1 });
        this.count += stride;
        io.touch('last', source);
        io.touch('count');
      }
      io.send(source, this.last.get(source) as Reply);
    }
  },
});

export const counterParts = { nodes: [1, 1], api: counter, protocol, schema: counter.messages, fixed: ['me'] } as const;

export const hostedCounter = (stride = 1) =>
  defineSystem({ ...counterParts, host: async () => ({ createHost: () => counterHost(stride) }) });

const id = S.struct({ client: S.endPoint, seqno: S.nat });

/** Every node accepts requests, and relays them to the first. It has no retransmission and no deduplication. */
export const relayedQueue = handlers({
  name: 'relayed-queue',
  nodes: [3, 3],
  api: queue,
  safeUnder: ['ordered', 'async'],
  messages: messagesOf({ relay: { id, input: queue.request }, done: { id, json: S.text(200) } }),
  init: () => queue.init,
  onInput: (jobs, input, id, { nodes, send }) => {
    send(nodes[0] as EndPoint, { tag: 'relay', id, input });
    return jobs;
  },
  onMessage: (jobs, message, source, { send, reply }) => {
    if (message.tag === 'done') {
      reply(message.id, JSON.parse(message.json));
      return jobs;
    }
    const [next, result] = queue.apply(jobs, message.input);
    send(source, { tag: 'done', id: message.id, json: JSON.stringify(result) });
    return next;
  },
});
