/** A simulated operator of any engine. It adds, removes and replaces members, and changes the session limits. */

import type { ClientIo, ClientProgram } from '../../../checks/simulator/simulated-system.js';
import { type MemberChange, type MembershipView, objectionTo } from '../../../operations/admin/membership-admin.js';
import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { membershipIn, orderFor } from '../../client/admin-commands.js';
import type { Limits } from '../../shared/configuration.js';
import { configurationOf, type Message, type ServiceMessage } from '../../shared/messages.js';
import { OrderBook } from './admin-log.js';
import type { MemberLosses } from './losses.js';

/** The operator's address, the hosts that it may add, and its settings. */
export interface OperatorParts {
  readonly bind: EndPoint;
  readonly hosts: readonly EndPoint[];
  /** The operator avoids lost hosts, and registers its changes here so that faults spare their majorities. */
  readonly losses: MemberLosses;
  /** The longest pause between two commands. */
  readonly pauseMsMax: number;
  /** Generates new session limits. */
  readonly drawLimits: (random: Random) => Limits;
  /** The share of commands that change limits instead of members. */
  readonly limitsShare?: number | undefined;
}

/** The share of commands that are invalid, and of rounds that issue two commands at once. */
const senselessShare = 0.1;
const doubleShare = 0.2;
/** The share of commands that change the session limits. */
const limitsShareDefault = 0.15;

/** A host that answered within this time counts as running. */
const lateMs = 400;

/** The retry interval of an open command. */
const againMs = 100;

const sizes = [1, 3, 5] as const;

/**
 * Polls all hosts for the membership, and then issues a change. It validates commands and derives their outcomes with
 * the code of `ironkeel member`. It rests only when every command has an outcome.
 */
export class Operator implements ClientProgram<ServiceMessage> {
  readonly book = new OrderBook();
  readonly #parts: OperatorParts;
  #io: ClientIo<ServiceMessage> | undefined;
  #latest: Message<'status'> | undefined;
  readonly #answeredAtMs = new Map<EndPoint, number>();
  #size: number = sizes[1];
  #resting = false;
  /** The hosts that are running after the faults have healed. */
  running: readonly EndPoint[] = [];

  constructor(parts: OperatorParts) {
    this.#parts = parts;
  }

  get bind(): EndPoint {
    return this.#parts.bind;
  }

  start(io: ClientIo<ServiceMessage>): void {
    this.#io = io;
    // Aim for five members from the start in half of the runs. Few runs are long enough to reach that size by chance.
    if (io.random.chance(0.5)) this.#size = sizes[2];
    io.after(io.random.between(0, this.#parts.pauseMsMax), () => this.#look(io));
  }

  /** Stops issuing new changes. */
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
    if (configurationOf(m.view) > before) this.book.told(this.#membershipIn(m));
  }

  #runs(host: EndPoint): boolean {
    const silentMs = (this.#io?.nowMs() ?? 0) - (this.#answeredAtMs.get(host) ?? -Infinity);
    return silentMs < lateMs && !this.#parts.losses.isLost(host);
  }

  #membershipIn(status: Message<'status'>): MembershipView {
    return membershipIn(status, (member) => this.#runs(member));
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
        // Opposite send orders make the two changes race.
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
    const told = this.#membershipIn(latest);
    const objection = objectionTo(told, change);
    // Withhold a command that would leave no running majority. Replicas cannot know which hosts are up, and would
    // execute it. Other invalid commands are sent, to check that replicas ignore them.
    if (objection === 'standstill') {
      this.book.withheld(objection);
      return;
    }
    const order = orderFor(told, change);
    this.book.sent(change, order, objection);
    if (objection === undefined) this.#parts.losses.ordered(told, change);
    for (const host of hosts) io.send(host, order);
  }

  /** Resends an open command, or removes an awaited replica that is not running. */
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
      // Sometimes replace a member at its own address, as if the machine had been swapped.
      const instead = random.chance(0.1) && this.#runs(leaves) ? { address: leaves, key: '' } : comes;
      return instead && { add: instead, remove: leaves };
    }
    if (members.length > this.#size) return { add: null, remove: leaves };
    return comes && { add: comes, remove: null };
  }

  /** An invalid change: adds an existing member or a second awaited replica, removes a non-member, or does nothing. */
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
