/** The Redis gateways and clients of one store, and the verdict on their replies. */

import { Random } from '../../platform/random.js';
import { isSharded as hasShards } from '../../redis/sharded/shards.js';
import type { RespStore } from '../../redis/store.js';
import type { Violation } from '../../spec/check.js';
import { SimulatedGateway } from './gateway.js';
import { Group } from './group.js';
import { SimulatedLoop } from './simulated-loop.js';

/** The dependencies of a `RedisWorkload`, including the store under test. */
export interface WorkloadParts {
  readonly loop: SimulatedLoop;
  readonly random: Random;
  /** One for each gateway. */
  readonly stores: readonly RespStore[];
  readonly hasVersions: () => boolean;
  readonly hasSnapshots?: () => boolean;
  /** Only a group that is alone sends DBSIZE and FLUSHALL. Unless it waits, it usually ends before the switch. */
  readonly awaitsSnapshots?: boolean;
  readonly hasDumps?: boolean;
  /** Once it is true, each group ends after the store has answered it. */
  readonly isResting: () => boolean;
  /** Whether the store's clock is the loop's date. The workload then has one group, which advances that date. */
  readonly hasExactClock: boolean;
}

/** No run lasts this long. A reboot can make a clock leap further, but `hasRedisClients` excludes runs with reboots. */
const runMsMax = 1e9;

const keyNames = ['k2', 'k*', '', 'k\r\n\0\xff', `k${'3'.repeat(130)}`];

/** Places at which a sharded store should split its ranges: most between groups, and some inside a contended one. */
export const redisSplitPoints: readonly string[] = ['', 'a0:k2', 'a1:', 'b', 'b1:k2', 'c', 'k2'];

/** Keeps some groups of connections busy, and replaces each group that ends. */
export class RedisWorkload {
  readonly counts = { compared: 0, outOfBudget: 0, reordered: 0 };
  readonly #parts: WorkloadParts;
  readonly #hasUsers: boolean;
  readonly #gateways: readonly SimulatedGateway[];
  readonly #groups: Group[] = [];
  #running: number;
  #violation: Violation | undefined;

  constructor(parts: WorkloadParts) {
    const { random, stores, loop, hasExactClock } = parts;
    this.#parts = parts;
    this.#hasUsers = random.chance(0.25);
    this.#gateways = stores.map((store) => new SimulatedGateway(store, loop, random, this.#hasUsers));
    const isAlone = random.chance(hasExactClock ? 0.6 : 0.25);
    this.#running = isAlone || hasExactClock ? 1 : 3;
    for (const letter of 'abc'.slice(0, this.#running)) this.#start(letter, isAlone);
  }

  /** For a self-test: a workload that never runs, in which one connection has received a wrong reply. */
  static withWrongReply(): RedisWorkload {
    const unused = (): never => {
      throw new Error('a self-test sends no command to the store');
    };
    const random = new Random(1);
    const workload = new RedisWorkload({
      random,
      loop: new SimulatedLoop({ random, nowMs: () => 0, after: () => undefined }),
      stores: [{ keyBytesMax: 256, valueBytesMax: 256, session: unused, sizeOf: unused, close: unused }],
      hasVersions: () => true,
      isResting: () => false,
      hasExactClock: true,
    });
    workload.#groups[0]?.clients[0]?.operations.push({ words: ['ping'], reply: ':1', dateMs: 0, sent: 0, answered: 1 });
    return workload;
  }

  /** The commands that open connections wait for. */
  get waiting(): readonly string[] {
    const open = this.#groups.flatMap(({ clients }) => clients).filter(({ isClosed }) => !isClosed);
    return open.map(({ pending }) => pending?.words[0] ?? 'the next command');
  }

  /** The first violation, if any. Call it once, at the end. */
  judge(): Violation | undefined {
    const { loop } = this.#parts;
    loop.isStopped = true;
    if (loop.error) this.fail('the Redis gateway throws no exception', { error: loop.error.stack });
    for (const group of this.#groups) {
      const result = group.judge();
      const rule = 'the Redis model gives every reply, in an order that respects pipelines and real time';
      if (result.tag === 'wrong') this.fail(rule, result.evidence);
      else this.counts.compared += result.compared;
      if (result.tag === 'out of budget') this.counts.outOfBudget++;
      if (result.tag === 'reordered') this.counts.reordered++;
    }
    for (const { leakedBytes } of this.#gateways)
      if (leakedBytes !== 0) this.fail('closed Redis connections hold no memory', { leakedBytes });
    return this.#violation;
  }

  readonly fail = (rule: string, evidence: Record<string, unknown>): void => {
    this.#violation ??= { code: 'NOT_LINEARIZABLE', rule, evidence };
    this.#parts.loop.isStopped = true;
  };

  #start(letter: string, isAlone: boolean): void {
    const { random, loop, stores, hasVersions, hasExactClock, isResting } = this.#parts;
    const { keyBytesMax, valueBytesMax, apart: isSharded = false } = stores[0] as RespStore;
    const prefix = isAlone ? '' : `${letter}${this.#groups.length}:`;
    const isContended = !isAlone && (hasExactClock || letter === 'a' || random.chance(0.3));
    const hasBursts = stores.some(hasShards) && random.chance(0.5);
    const names = [
      'k1',
      ...keyNames.filter((name) => random.chance(isContended ? 0.2 : 0.35) || (hasBursts && name === 'k2')),
    ];
    const scope = {
      ...{ prefix, keys: names.map((name) => prefix + name), isAlone, isContended, isSharded, hasVersions },
      hasDumps: this.#parts.hasDumps === true,
      ...{ keyBytesMax, valueBytesMax, hasUsers: this.#hasUsers, slackMs: hasExactClock ? 0 : runMsMax },
      hasBursts,
      hasSnapshots: this.#parts.hasSnapshots?.() === true,
      listsOneState: this.#parts.hasSnapshots,
      dateMs: () => loop.date,
    };
    // Without key versions, another connection's change to a TTL can go unnoticed.
    if (isContended && !hasVersions() && !isResting()) {
      loop.setTimeout(() => this.#start(letter, false), 20);
      return;
    }
    if (isAlone && this.#parts.awaitsSnapshots === true && this.#parts.hasSnapshots?.() === false && !isResting()) {
      loop.setTimeout(() => this.#start(letter, true), 20);
      return;
    }
    const onEnd = (): void => {
      const isLast = hasExactClock || group.mayStillFlush || (isResting() && group.wasServed);
      if (!isLast) this.#start(letter, false);
      else if (--this.#running === 0) loop.isStopped = true;
    };
    const group: Group = new Group({
      scope,
      random,
      loop,
      gateways: this.#gateways,
      fail: this.fail,
      isResting,
      onEnd,
    });
    this.#groups.push(group);
  }
}
