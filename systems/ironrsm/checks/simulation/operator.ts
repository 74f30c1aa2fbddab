/** An operator of IronRSM under simulation: adds, removes and replaces members as long as the run lasts. */
import type { Random } from '../../../../src/checks/simulator/random.js';
import type { ClientIo, ClientProgram } from '../../../../src/checks/simulator/simulated-system.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Limits } from '../../shared/configuration.js';
import { configurationOf, type Message, type RsmMessage } from '../../shared/messages.js';

/** Where it is, and whom it may make a member. */
export interface OperatorParts {
  readonly bind: EndPoint;
  readonly hosts: readonly EndPoint[];
  /** The time between two orders, at most. */
  readonly pauseMsMax: number;
  /** What sessions may be bounded by. */
  readonly drawLimits: (random: Random) => Limits;
}

/** Orders that make no sense, and orders that are given together with another one, as parts of all. */
const senselessShare = 0.1;
const doubleShare = 0.2;
/** Orders of other limits. */
const limitsShare = 0.15;

/** Who answered within this time is taken to run. */
const lateMs = 400;

/** After which an order that is still open is given again. */
const againMs = 100;

const sizes = [1, 3, 5] as const;

type Change = Pick<Message<'change'>, 'add' | 'remove'> & Partial<Pick<Message<'change'>, 'limits'>>;

/**
 * It asks everybody who the members are, and then orders a change. Like `ironkeel member` it rests only once its last
 * order that made sense was carried out, or another change came first.
 */
export class Operator implements ClientProgram<RsmMessage> {
  readonly #parts: OperatorParts;
  #io: ClientIo<RsmMessage> | undefined;
  #latest: Message<'status'> | undefined;
  readonly #answeredAtMs = new Map<EndPoint, number>();
  #size: number = sizes[1];
  #resting = false;
  #lastOrder: Message<'change'> | undefined;

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  get bind(): EndPoint {
    return this.#parts.bind;
  }

  start(io: ClientIo<RsmMessage>): void {
    this.#io = io;
    // Few runs are long enough to get to five by chance.
    if (io.random.chance(0.5)) this.#size = sizes[2];
    io.after(io.random.between(0, this.#parts.pauseMsMax), () => this.#look(io));
  }

  /** Gives no new orders. */
  comeToRest(): void {
    this.#resting = true;
  }

  get rests(): boolean {
    return this.#resting && this.#openOrder === undefined;
  }

  toString(): string {
    return `the order for configuration ${this.#openOrder?.configuration} to be carried out, or another one`;
  }

  /** The last order that made sense, as long as its configuration is not known to be over. */
  get #openOrder(): Message<'change'> | undefined {
    const known = this.#latest === undefined ? 0 : configurationOf(this.#latest.view);
    return this.#lastOrder?.configuration === known ? this.#lastOrder : undefined;
  }

  receive({ source, message: m }: Packet<RsmMessage>): void {
    if (m.tag !== 'status') return;
    this.#answeredAtMs.set(source, this.#io?.nowMs() ?? 0);
    const before = this.#latest === undefined ? 0 : configurationOf(this.#latest.view);
    if (configurationOf(m.view) >= before) this.#latest = m;
  }

  #look(io: ClientIo<RsmMessage>): void {
    if (this.rests) return;
    for (const host of this.#parts.hosts) io.send(host, { tag: 'statusRequest', nonce: 0 });
    io.after(io.random.between(5, 30), () => this.#order(io));
  }

  #order(io: ClientIo<RsmMessage>): void {
    const latest = this.#latest;
    if (this.#resting) {
      const order = this.#openOrder;
      if (order !== undefined) for (const host of this.#parts.hosts) io.send(host, order);
      io.after(againMs, () => this.#look(io));
      return;
    }
    if (latest !== undefined) {
      const count = io.random.chance(doubleShare) ? 2 : 1;
      for (let i = 0; i < count; i++) {
        const isSenseless = io.random.chance(senselessShare);
        const change = isSenseless ? this.#senseless(io.random, latest) : this.#sensible(io, latest);
        if (change === undefined) continue;
        const configuration = configurationOf(latest.view);
        const order = { tag: 'change', configuration, limits: null, ...change } as const;
        if (!isSenseless && !equalValues(order.limits, latest.limits)) this.#lastOrder = order;
        // Whom a message reaches first decides which of two changes is proposed.
        const hosts = i === 0 ? this.#parts.hosts : this.#parts.hosts.toReversed();
        for (const host of hosts) io.send(host, order);
      }
    }
    io.after(io.random.between(0, this.#parts.pauseMsMax), () => this.#look(io));
  }

  #sensible({ random, nowMs }: ClientIo<RsmMessage>, latest: Message<'status'>): Change | undefined {
    if (random.chance(limitsShare)) return { add: null, remove: null, limits: this.#parts.drawLimits(random) };
    const runs = (host: EndPoint): boolean => nowMs() - (this.#answeredAtMs.get(host) ?? -Infinity) < lateMs;
    const members = latest.members.map(({ address }) => address);
    if (latest.awaited !== null) return random.chance(0.1) ? { add: null, remove: latest.awaited.address } : undefined;
    const others = this.#parts.hosts.filter((host) => !members.includes(host) && runs(host));
    const leader = members[latest.view.proposer];
    const leaves = leader !== undefined && random.chance(0.4) ? leader : random.pick(members);
    const rest = members.filter((member) => member !== leaves);
    // An operator does not take away the last that a majority needs.
    const canLeave = 2 * rest.filter(runs).length > rest.length;
    const comes = others.length === 0 ? undefined : { address: random.pick(others), key: '' };
    if (members.length === this.#size) {
      if (random.chance(0.5)) this.#size = random.pick(sizes);
      // Now and then in its own place: as if its address had another machine.
      const instead = random.chance(0.1) ? { address: leaves, key: '' } : comes;
      return instead === undefined || !canLeave ? undefined : { add: instead, remove: leaves };
    }
    if (members.length > this.#size) return canLeave ? { add: null, remove: leaves } : undefined;
    return comes === undefined ? undefined : { add: comes, remove: null };
  }

  /** Adds who is a member, removes who is none, or does nothing. */
  #senseless(random: Random, { members }: Message<'status'>): Change {
    const member = random.pick(members);
    return random.pick([
      { add: member, remove: null },
      { add: null, remove: this.#parts.bind },
      { add: null, remove: null },
    ]);
  }
}
