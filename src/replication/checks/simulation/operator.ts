/** An operator of IronRSM under simulation: adds, removes and replaces members as long as the run lasts. */
import type { Random } from '../../../checks/simulator/random.js';
import type { ClientIo, ClientProgram } from '../../../checks/simulator/simulated-system.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { type MemberChange, type MembersTold, objectionTo } from '../../../system/member-office.js';
import { orderFor, toldIn } from '../../client/orders.js';
import type { Limits } from '../../shared/configuration.js';
import { configurationOf, type Message, type ServiceMessage } from '../../shared/messages.js';
import type { MemberLosses } from './losses.js';
import { OrderBook } from './order-book.js';

/** Where it is, and whom it may make a member. */
export interface OperatorParts {
  readonly bind: EndPoint;
  readonly hosts: readonly EndPoint[];
  /** It counts on nobody who is lost, and tells them on whom it counts. */
  readonly losses: MemberLosses;
  /** The time between two orders, at most. */
  readonly pauseMsMax: number;
  /** What sessions may be bounded by. */
  readonly drawLimits: (random: Random) => Limits;
  /** The share of commands that change limits instead of members. */
  readonly limitsShare?: number | undefined;
}

/** Orders that make no sense, and orders that are given together with another one, as parts of all. */
const senselessShare = 0.1;
const doubleShare = 0.2;
/** Orders of other limits. */
const limitsShareDefault = 0.15;

/** Who answered within this time is taken to run. */
const lateMs = 400;

/** After which an order that is still open is given again. */
const againMs = 100;

const sizes = [1, 3, 5] as const;

/**
 * It asks everybody who the members are, and then orders a change. It objects, and tells what became of an order, by
 * the code of `ironkeel member`, and rests only once each of its orders has ended.
 */
export class Operator implements ClientProgram<ServiceMessage> {
  readonly book = new OrderBook();
  readonly #parts: OperatorParts;
  #io: ClientIo<ServiceMessage> | undefined;
  #latest: Message<'status'> | undefined;
  readonly #answeredAtMs = new Map<EndPoint, number>();
  #size: number = sizes[1];
  #resting = false;
  /** Who runs, once the faults have healed. */
  running: readonly EndPoint[] = [];

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  get bind(): EndPoint {
    return this.#parts.bind;
  }

  start(io: ClientIo<ServiceMessage>): void {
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
    return this.#resting && this.book.underWay.length === 0;
  }

  toString(): string {
    return `the command for configuration ${this.book.underWay[0]?.order.configuration}, or another one, to be executed`;
  }

  receive({ source, message: m }: Packet<ServiceMessage>): void {
    if (m.tag !== 'status') return;
    this.#answeredAtMs.set(source, this.#io?.nowMs() ?? 0);
    const before = this.#latest === undefined ? 0 : configurationOf(this.#latest.view);
    if (configurationOf(m.view) >= before) this.#latest = m;
    if (configurationOf(m.view) > before) this.book.told(this.#toldIn(m));
  }

  #runs(host: EndPoint): boolean {
    const silentMs = (this.#io?.nowMs() ?? 0) - (this.#answeredAtMs.get(host) ?? -Infinity);
    return silentMs < lateMs && !this.#parts.losses.isLost(host);
  }

  #toldIn(status: Message<'status'>): MembersTold {
    return toldIn(status, (member) => this.#runs(member));
  }

  #look(io: ClientIo<ServiceMessage>): void {
    if (this.rests) return;
    for (const host of this.#parts.hosts) io.send(host, { tag: 'statusRequest', nonce: 0 });
    io.after(io.random.between(5, 30), () => this.#order(io));
  }

  #order(io: ClientIo<ServiceMessage>): void {
    const latest = this.#latest;
    if (latest !== undefined && this.#resting) this.#finish(io, latest);
    else if (latest !== undefined) {
      const count = io.random.chance(doubleShare) ? 2 : 1;
      for (let i = 0; i < count; i++) {
        const isSenseless = io.random.chance(senselessShare);
        const change = isSenseless ? this.#senseless(io.random, latest) : this.#sensible(io.random, latest);
        // Whom a message reaches first decides which of two changes is proposed.
        if (change !== undefined)
          this.#give(io, latest, change, i === 0 ? this.#parts.hosts : this.#parts.hosts.toReversed());
      }
    }
    io.after(this.#resting ? againMs : io.random.between(0, this.#parts.pauseMsMax), () => this.#look(io));
  }

  #give(
    io: ClientIo<ServiceMessage>,
    latest: Message<'status'>,
    change: MemberChange,
    hosts: readonly EndPoint[],
  ): void {
    const told = this.#toldIn(latest);
    const objection = objectionTo(told, change);
    // Replicas cannot know who runs, and would follow this one. The other refused ones drawn here they must ignore.
    if (objection === 'standstill') {
      this.book.withheld(objection);
      return;
    }
    const order = orderFor(told, change);
    this.book.sent(change, order, objection);
    if (objection === undefined) this.#parts.losses.ordered(told, change);
    for (const host of hosts) io.send(host, order);
  }

  /** Repeats an order that is open, or removes a replica that is waited for in vain. */
  #finish(io: ClientIo<ServiceMessage>, latest: Message<'status'>): void {
    const { hosts } = this.#parts;
    const open = this.book.underWay.findLast(({ end }) => end === 'open');
    const awaited = latest.awaited?.address;
    if (open !== undefined) for (const host of hosts) io.send(host, open.order);
    else if (awaited !== undefined && !this.running.includes(awaited))
      this.#give(io, latest, { add: null, remove: awaited }, hosts);
  }

  #sensible(random: Random, latest: Message<'status'>): MemberChange | undefined {
    if (random.chance(this.#parts.limitsShare ?? limitsShareDefault))
      return { add: null, remove: null, parameters: this.#parts.drawLimits(random) };
    const members = latest.members.map(({ address }) => address);
    if (latest.awaited !== null) return random.chance(0.1) ? { add: null, remove: latest.awaited.address } : undefined;
    const others = this.#parts.hosts.filter((host) => !members.includes(host) && this.#runs(host));
    const leader = members[latest.view.proposer];
    const leaves = leader !== undefined && random.chance(0.4) ? leader : random.pick(members);
    const comes = others.length === 0 ? undefined : { address: random.pick(others), key: '' };
    if (members.length === this.#size) {
      if (random.chance(0.5)) this.#size = random.pick(sizes);
      // Now and then in its own place: as if its address had another machine.
      const instead = random.chance(0.1) && this.#runs(leaves) ? { address: leaves, key: '' } : comes;
      return instead && { add: instead, remove: leaves };
    }
    if (members.length > this.#size) return { add: null, remove: leaves };
    return comes && { add: comes, remove: null };
  }

  /** Adds who is a member, removes who is none, does nothing, or adds one while another is awaited. */
  #senseless(random: Random, { members, awaited }: Message<'status'>): MemberChange {
    const member = random.pick(members);
    const { bind } = this.#parts;
    return random.pick([
      { add: member, remove: null },
      { add: null, remove: bind },
      { add: awaited && { address: bind, key: '' }, remove: null },
    ]);
  }
}
