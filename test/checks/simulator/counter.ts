/**
 * A small made-up system for the tests of simulator, campaign and suite: one node that counts what its clients ask it
 * to. It does nothing unless asked, has codes of its own for what it violates, and takes bugs.
 */

import {
  arbitraryOf,
  type ClientProgram,
  type ClusterInvariant,
  type ClusterModel,
  codecOf,
  E,
  type Host,
  holds,
  network,
  O,
  type Packet,
  type ProtocolHost,
  type Service,
  type SimulatedSystem,
  type StepIo,
  schema,
  type TypeOf,
  violated,
} from '../../../src/index.js';
import type { Random } from '../../../src/platform/random.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';

const counterSchema = schema((S) =>
  S.sum('tag')({
    add: S.struct({ tag: S.literal('add'), nonce: S.nat }),
    added: S.struct({ tag: S.literal('added'), nonce: S.nat, count: S.nat }),
  }),
);
export type CounterMessage = TypeOf<typeof counterSchema>;

export const node = endPoint('10.0.0.1:7000');

/** `ahead`: how much more the node tells than it counted: a bug of host and protocol alike. */
interface Constants {
  readonly ahead: number;
}

interface Counter {
  readonly me: EndPoint;
  readonly ahead: number;
  readonly count: number;
}

interface Taking {
  readonly tag: 'add' | 'ignore';
  readonly packet: Packet<CounterMessage>;
}

type Record = number;
type Io = StepIo<CounterMessage, Record>;
type History = null;

export class CounterHost implements Host<CounterMessage, Record> {
  readonly ahead: number;
  count = 0;

  constructor({ ahead }: Constants) {
    this.ahead = ahead;
  }

  next(io: Io): void {
    for (const [index, { source, message }] of io.receiveAll(8).entries()) {
      io.record(index);
      if (message.tag !== 'add') continue;
      this.count++;
      io.touch('count');
      io.send(source, { tag: 'added', nonce: message.nonce, count: this.count + this.ahead });
    }
  }

  wakeAtMs(): number {
    return Number.POSITIVE_INFINITY;
  }
}

const protocol: ProtocolHost<Constants, Counter, CounterMessage, Taking> = {
  name: 'counter',
  init: ({ ahead }, me) => ({ me, ahead, count: 0 }),
  step: (s, { tag, packet: { source, message } }) => {
    if ((tag === 'add') !== (message.tag === 'add')) return O.none;
    if (message.tag !== 'add') return O.some({ state: s, sends: [] });
    const count = s.count + 1;
    const added: CounterMessage = { tag: 'added', nonce: message.nonce, count: count + s.ahead };
    return O.some({ state: { ...s, count }, sends: [{ source: s.me, target: source, message: added }] });
  },
  consumes: ({ packet }) => packet,
  reads: () => undefined,
};

const service: Service<number, 'add', CounterMessage> = {
  name: 'counter',
  init: 0,
  next: (count) => O.some(count + 1),
  justifies: (counted, { source, message }) =>
    source === node && message.tag === 'added' && message.count > counted
      ? violated('COUNTED_AHEAD', 'nobody is told of more than was counted', { told: message.count, counted })
      : holds,
  asked: () => holds,
};

/** Asks again and again, now and then. */
class Client implements ClientProgram<CounterMessage> {
  readonly #everyMs: number;
  answers = 0;

  constructor(everyMs: number) {
    this.#everyMs = everyMs;
  }

  start(io: Parameters<ClientProgram<CounterMessage>['start']>[0]): void {
    let nonce = 0;
    const ask = (): void => {
      io.send(node, { tag: 'add', nonce: nonce++ });
      io.after(io.random.between(1, 2 * this.#everyMs), ask);
    };
    io.after(this.#everyMs, ask);
  }

  receive(): void {
    this.answers++;
  }
}

export interface CounterTypes extends SystemTypes {
  readonly constants: Constants;
  readonly host: CounterHost;
  readonly state: Counter;
  readonly message: CounterMessage;
  readonly step: Taking;
  readonly action: Record;
  readonly history: History;
  readonly spec: number;
  readonly specStep: 'add';
}

export type CounterSystem = SimulatedSystem<CounterTypes>;

/** What a test changes. */
export interface CounterBugs {
  /** How much more than it counted the node of a cluster tells. */
  readonly ahead?: (random: Random) => number;
  /** Whether a cluster has no clients, so that nothing happens in it. */
  readonly quiet?: (random: Random) => boolean;
  readonly createHost?: (constants: Constants) => CounterHost;
  readonly justifies?: Service<number, 'add', CounterMessage>['justifies'];
  readonly invariants?: readonly ClusterInvariant<Counter, CounterMessage, History>[];
}

export const counterSystem = ({
  ahead = () => 0,
  quiet = () => false,
  createHost = (constants) => new CounterHost(constants),
  justifies = service.justifies,
  invariants = [],
}: CounterBugs = {}): CounterSystem => ({
  definition: {
    name: 'counter',
    createHost,
    constants: () => E.left(['a cluster of tests is drawn, and not configured']),
    constantsFor: async () => E.left(['a cluster of tests is drawn, and not configured']),
    agreed: () => ({}),
    service: undefined,
    refinement: {
      protocol,
      codec: codecOf(counterSchema),
      witness: (index, { received }) => {
        const packet = received[index];
        return packet && { tag: packet.message.tag === 'add' ? 'add' : 'ignore', packet };
      },
      components: [{ kind: 'whole', name: 'count', host: (h) => h.count, protocol: (s) => s.count }],
      stepInvariants: [],
      trace: { strip: (state) => state, restore: (_, state) => state as Counter },
    },
  },
  draw: (random) => {
    const client = new Client(random.int(1, 20));
    const constants = { ahead: ahead(random) };
    const clients = quiet(random) ? [] : [client];
    return {
      constants,
      hosts: [node],
      clients,
      progress: () => {
        const before = client.answers;
        const reached = (): boolean => clients.length === 0 || client.answers > before;
        return { withinSteps: 1_000, withinMs: 1_000, reached, waitingFor: () => ['an answer'] };
      },
    };
  },
  claims: { safeUnder: network.networks, liveUnder: network.networks.filter(({ crashes }) => !crashes) },
  model: (): ClusterModel<Counter, CounterMessage, History, number, 'add'> => ({
    history: () => null,
    remember: () => undefined,
    invariants,
    refinement: {
      service: { ...service, justifies },
      steps: (_, { before, after }) => ((after?.count ?? 0) > (before?.count ?? 0) ? ['add'] : []),
      abstract: ({ hosts }) => [...hosts.values()].reduce((sum, { count }) => sum + count, 0),
    },
  }),
  strangers: arbitraryOf(counterSchema),
  goals: ['add'],
  reached: ({ step }) => step.tag,
});
