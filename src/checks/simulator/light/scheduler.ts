/**
 * Schedules the faults of a light run, without knowledge of the system. The run is divided into epochs of some steps
 * each, and most epochs have a victim: the node that their faults target. When a node takes a rare action, the
 * scheduler may deliver old packets to it, or make it the next victim.
 */
import type { Codec } from '../../../network/codec/codec.js';
import type { Random } from '../../../platform/random.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type FaultParts, noFaults, type PerFault, type RunFaults } from '../faults/faults.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import { type Cut, Links } from './links.js';
import { kindOf } from './message-kind.js';

/** The observed activity of a node or a library. */
interface Activity {
  steps: number;
  /** Packets sent in this epoch. The busiest node is usually the leader. */
  sent: number;
  /** The node's step in which it last took each kind of action. */
  readonly lastAt: Map<string, number>;
}

/** An action is rare if its node has not taken it for this many steps. */
const rareAfterSteps = 25;

const epochStepsMin = 8;

/**
 * An epoch also ends after this much simulated time, because an outage can keep the cluster from taking steps. The
 * first epoch needs no limit: it has no outage, so a cluster that goes idle in it has no work left to disrupt.
 */
const epochMsMax = 1_500;

/** What can happen to a victim, each listed as often as it should be chosen. */
const outages = ['partition', 'partition', 'partition', 'partition', 'one-way', 'clog', 'pause'] as const;

/** How long a leader that is being isolated can still reach its peers, so that it can finish its last writes. */
const drainMs = 15;

interface Style {
  readonly epochSteps: number;
  /**
   * The probabilities that a rare action ends the epoch (`strikeChance`), and that old packets are then delivered to
   * its node (`staleChance`).
   */
  readonly strikeChance: number;
  readonly staleChance: number;
  readonly jumpChance: number;
  readonly jumpMsMax: number;
  /** Clocks jump within this time after an outage begins. */
  readonly jumpDelayMs: readonly [number, number];
  /** Whether every outage cuts off the busiest node. */
  readonly isolatesLeader: boolean;
}

/** Few and long outages. During one, the others can elect a leader, and clients can find it. */
const failoverStyle: Style = {
  epochSteps: 300,
  strikeChance: 0,
  staleChance: 0.2,
  jumpChance: 1,
  jumpMsMax: 700,
  jumpDelayMs: [drainMs, 50],
  isolatesLeader: true,
};

/** Each run has its own mix, as in swarm testing. */
const drawStyle = (random: Random): Style => ({
  epochSteps: random.pick([20, 50, 120]),
  strikeChance: random.pick([0.03, 0.1, 0.3]),
  staleChance: random.pick([0.05, 0.2, 0.6]),
  jumpChance: random.pick([0.3, 1, 1]),
  jumpMsMax: random.pick([200, 700, 700, 3_000]),
  jumpDelayMs: [2, 8],
  isolatesLeader: false,
});

/** The scheduler of one run. It injects a fault only if its strength is above 0. */
export class LightScheduler implements RunFaults {
  readonly fired: PerFault = noFaults();
  readonly strengths: PerFault;
  clockGainMs = 0;
  healed = false;
  readonly #parts: FaultParts;
  readonly #random: Random;
  readonly #style: Style;
  readonly #links: Links;
  readonly #activity: ReadonlyMap<EndPoint, Activity>;
  readonly #clients = new Set<EndPoint>();
  readonly #crashed = new Set<EndPoint>();
  /** These end the faults of the current epoch. */
  #repairs: (() => void)[] = [];
  #victim: EndPoint | undefined;
  #nextVictim: EndPoint | undefined;
  #steps = 0;
  #epochStart = 0;
  #epochEnd: number;

  constructor(
    parts: FaultParts,
    participants: readonly EndPoint[],
    { decode }: Pick<Codec<unknown>, 'decode'>,
    isolatesLeader = false,
  ) {
    this.strengths = parts.strengths;
    this.#parts = parts;
    this.#random = parts.random;
    this.#style = isolatesLeader ? failoverStyle : drawStyle(parts.random);
    this.#activity = new Map(participants.map((node) => [node, { steps: 0, sent: 0, lastAt: new Map() }]));
    this.#links = new Links({
      ...parts,
      participants,
      random: parts.random.fork(),
      fired: this.fired,
      kindOf: (bytes) => {
        const message = decode(bytes);
        return E.isRight(message) ? kindOf(message.right) : '';
      },
    });
    this.#epochEnd = isolatesLeader ? parts.random.int(60, 120) : parts.random.int(0, 2 * this.#style.epochSteps);
  }

  get isPartitioned(): boolean {
    return this.#links.isCut;
  }

  send(datagram: SimulatedDatagram): void {
    if (!this.#activity.has(datagram.source)) this.#clients.add(datagram.source);
    this.#links.send(datagram);
  }

  /** Counts a host step, before its actions are observed. */
  stepped(node: EndPoint): void {
    (this.#activity.get(node) as Activity).steps++;
    if (++this.#steps >= this.#epochEnd && !this.healed) this.#nextEpoch();
  }

  /** Takes an action whose packets have not left yet. */
  observe({ host, step, sends, before, after }: Transition<HostTypes>): void {
    const activity = this.#activity.get(host) as Activity;
    activity.sent += sends.length;
    if (this.healed || before === after) return;
    const kind = sends.length === 0 ? step.tag : step.tag + kindOf(sends[0]?.message);
    const isRare = activity.steps - (activity.lastAt.get(kind) ?? -Infinity) > rareAfterSteps;
    activity.lastAt.set(kind, activity.steps);
    const random = this.#random;
    // In a small protocol no action is rare, so a few others count too.
    if (!isRare && !random.chance(0.02)) return;
    if (random.chance(this.#style.staleChance)) this.#links.deliverOld(host);
    if (this.#steps - this.#epochStart <= epochStepsMin || !random.chance(this.#style.strikeChance)) return;
    this.#nextVictim = host;
    this.#epochEnd = this.#steps + random.pick([0, 0, 2, 6]);
    if (this.#epochEnd === this.#steps) this.#nextEpoch();
  }

  /**
   * Ends the temporary faults. The last victim may then crash permanently, so that the other nodes must recover from
   * its unfinished work.
   */
  heal(): void {
    this.healed = true;
    this.#links.heal();
    for (const repair of this.#repairs.splice(0)) repair();
    if (this.#victim !== undefined) this.#crash(this.#victim);
  }

  #nextEpoch(): void {
    const { time } = this.#parts;
    const random = this.#random;
    const { epochSteps, jumpChance, isolatesLeader } = this.#style;
    this.#epochStart = this.#steps;
    this.#epochEnd = this.#steps + random.int(epochSteps >> 1, 2 * epochSteps);
    const victim = this.#chooseVictim();
    this.#victim = victim;
    const possible = outages.filter((fault) => this.strengths[fault] > 0 && (!isolatesLeader || fault === 'partition'));
    const outage = victim === undefined || possible.length === 0 ? undefined : random.pick(possible);
    const cut = victim && outage && outage !== 'pause' ? this.#cutAround(victim, outage) : undefined;
    this.#links.change(cut, !isolatesLeader && random.chance(0.25));
    // A link can fail in the middle of a step, but a process can only stop or resume after it.
    this.#later(0, () => {
      for (const repair of this.#repairs.splice(0)) repair();
      this.#repairs.push(time.after(epochMsMax, () => this.#nextEpoch()));
      if (victim === undefined) return;
      if (outage === 'pause') this.#pause(victim);
      else if (random.chance(0.1 * this.strengths.crash)) this.#crash(victim);
      else if (random.chance(0.6 * this.strengths.restart)) this.#restart(victim);
      if (this.strengths.jump > 0 && random.chance(jumpChance)) this.#expireTimeouts(victim);
    });
  }

  #later(delayMs: number, fault: () => void): void {
    this.#parts.time.after(delayMs, () => this.healed || fault());
  }

  get #alive(): readonly EndPoint[] {
    return [...this.#activity.keys()].filter((node) => !this.#crashed.has(node));
  }

  /** `undefined` for an epoch without a victim. */
  #chooseVictim(): EndPoint | undefined {
    const [busiest] = [...this.#activity].reduce((a, b) => (b[1].sent > a[1].sent ? b : a));
    for (const activity of this.#activity.values()) activity.sent = 0;
    if (this.#style.isolatesLeader) return busiest;
    const victim = this.#nextVictim ?? [busiest, busiest, this.#random.pick(this.#alive)][this.#random.int(0, 3)];
    this.#nextVictim = undefined;
    return victim;
  }

  /**
   * Partitions the victim and one client from all others. The other clients are cut off at once, but the peers only
   * after `drainMs`, so that the victim can finish its pending writes. A leader with an unfinished write would not
   * answer its remaining client at all, which would hide a stale read.
   */
  #isolate(victim: EndPoint): Cut {
    const side = new Set([victim, this.#clients.size === 0 ? victim : this.#random.pick([...this.#clients])]);
    let reachesPeers = true;
    this.#later(drainMs, () => {
      reachesPeers = false;
    });
    return {
      fault: 'partition',
      appliesToClients: true,
      blocks: (source, target) =>
        side.has(source) !== side.has(target) &&
        !(reachesPeers && this.#activity.has(source) && this.#activity.has(target)),
    };
  }

  #cutAround(victim: EndPoint, fault: Cut['fault']): Cut {
    if (this.#style.isolatesLeader) return this.#isolate(victim);
    const random = this.#random;
    const alive = this.#alive;
    const side = new Set(alive.length > 3 && random.chance(0.4) ? [victim, random.pick(alive)] : [victim]);
    // A bridge reaches both sides, so that two quorums can overlap in it.
    const bridge = random.chance(0.25) ? random.pick(alive) : undefined;
    const leaves = (from: EndPoint, to: EndPoint): boolean => side.has(from) && !side.has(to) && to !== bridge;
    if (fault === 'partition' || (fault === 'clog' && random.chance(0.5)))
      return { fault, blocks: (source, target) => leaves(source, target) || leaves(target, source) };
    return { fault, blocks: random.chance(0.5) ? leaves : (source, target) => leaves(target, source) };
  }

  #pause(node: EndPoint): void {
    const { control } = this.#parts;
    control.pause(node);
    this.#repairs.push(() => {
      if (control.resume(node)) this.fired.pause++;
    });
  }

  #crash(node: EndPoint): void {
    const { hosts, control } = this.#parts;
    if (this.strengths.crash === 0 || !hosts.includes(node) || this.#crashed.has(node)) return;
    if (2 * (this.#crashed.size + 1) >= hosts.length || !control.crash(node)) return;
    this.#crashed.add(node);
    this.fired.crash++;
  }

  /** Restarts the victim, and sometimes all nodes. They are back at once, while their peers' packets are in flight. */
  #restart(victim: EndPoint): void {
    const { hosts, control } = this.#parts;
    const restartsAll = this.#random.chance(0.1);
    for (const node of hosts) {
      const start = restartsAll || node === victim ? control.restart(node, false) : undefined;
      if (start === undefined) continue;
      this.fired.restart++;
      start();
    }
    if (this.#random.chance(0.5)) this.#links.change(undefined);
  }

  /** Jumps clocks, so that nodes react to the outage without many steps of heartbeats and retries. */
  #expireTimeouts(victim: EndPoint): void {
    const random = this.#random;
    const { jumpMsMax, jumpDelayMs } = this.#style;
    for (const node of this.#alive) {
      if (node === victim && random.chance(0.8)) continue;
      for (let jumps = random.int(1, 2); jumps > 0; jumps--)
        this.#later(random.between(...jumpDelayMs), () => {
          const ms = random.between(jumpMsMax / 7, jumpMsMax);
          this.#parts.control.jumpClock(node, ms);
          this.clockGainMs += ms;
          this.fired.jump++;
        });
    }
  }
}
