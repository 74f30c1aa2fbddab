/** Generates every request of the KV, Lease and Watch services, with every option, valid and invalid. */
import type { Random } from '../../platform/random.js';
import { type Compare, type KeyRange, type KeyValue, noLease, type WatchCreate } from '../api/messages.js';
import type { Sparse } from '../api/protobuf.js';
import { absent, type EtcdSpec, keysAt } from '../spec.js';
import type { CallKind } from './model/calls.js';

/** Some are prefixes of others, or contain the bytes that the store's indexes use as separators. */
const allKeys = ['\0', 'a', 'a\0', 'a\0\0', 'a\0\x01', 'a ', 'a/1', 'a\xff', 'b', 'ba', 'c', '\xff', '\xff\xff'];
const values = ['', 'x', 'y', 'xy', '10', '9', '\0\xff', 'z'.repeat(200)].map((text) => Buffer.from(text, 'latin1'));
/** One is a prefix of another, and two are equal as doubles. Other clients of a run use small positive IDs. */
const leases = ['-7', '-70', '9223372036854775806', '9223372036854775807'];

/** An event with two such values exceeds the size of a fragment. */
const largeBytes = 800_000;

/** A gateway sends the other two commands by itself, for reads. */
export type DrawnKind = Exclude<CallKind, 'barrier' | 'clock'>;

const weights: Readonly<Record<DrawnKind, number>> = {
  ...{ range: 24, put: 18, deleteRange: 4, txn: 28, compact: 2, alarm: 2, announce: 1 },
  ...{ grant: 6, renew: 3, revoke: 3, timeToLive: 5, leases: 2 },
};
const kinds = Object.entries(weights).flatMap(([kind, weight]) => Array<DrawnKind>(weight).fill(kind as DrawnKind));

/** Operands come from a recent state, so that comparisons and filters are often at their boundaries. */
export class Requests {
  readonly #random: Random;
  readonly #spec: () => EtcdSpec;
  readonly #keys: readonly string[];
  readonly #hasLargeValues: boolean;

  constructor(random: Random, spec: () => EtcdSpec, hasLargeValues = false) {
    this.#hasLargeValues = hasLargeValues;
    this.#random = random;
    this.#spec = spec;
    const share = random.pick([0.2, 0.5, 1]);
    this.#keys = allKeys.filter((key) => key === 'a' || random.chance(share));
  }

  call(): readonly [DrawnKind, object] {
    const kind = this.#random.pick(kinds);
    if (kind === 'put' && this.#hasLargeValues && this.#random.chance(0.4))
      return [kind, { key: 'a', value: Buffer.alloc(largeBytes, this.#random.int(1, 9)) }];
    return [kind, this.#request(kind, 2)];
  }

  watch(): Sparse<WatchCreate> {
    const random = this.#random;
    return {
      ...this.#keyRange(0.05),
      ...this.#some(0.5, { startRevision: this.#revision(), prevKv: true, progressNotify: true, fragment: true }),
      ...this.#some(0.25, {
        filters: random.pick([[0], [1], [1, 0]]),
        watchId: String(random.int(1, 3)),
      }),
    };
  }

  #request(kind: DrawnKind, depth: number): object {
    const random = this.#random;
    switch (kind) {
      case 'range':
        return this.#range(depth < 2);
      case 'put':
        return this.#put();
      case 'deleteRange':
        return { ...this.#keyRange(), ...this.#some(0.5, { prevKv: true, rangeEnd: '' }) };
      case 'txn':
        return this.#txn(depth);
      case 'compact':
        return { revision: this.#revision() };
      case 'grant':
        return { id: random.pick([noLease, ...leases]), ttl: random.pick([-1, 0, 1, 2, 3, 3, 4, 4, 9e9 + 1]) };
      case 'renew':
      case 'revoke':
        return { id: this.#lease() };
      case 'timeToLive':
        return { id: this.#lease(), keys: random.chance(0.8) };
      case 'leases':
        return {};
      case 'alarm':
        return { action: random.chance(0.1) ? 1 : 2, memberId: '7', alarm: 1 };
      case 'announce':
        return { address: '10.0.0.1:7000', url: `http://10.0.0.1:${random.int(2379, 2380)}` };
    }
  }

  #some<A extends object>(share: number, fields: A): Partial<A> {
    return Object.fromEntries(Object.entries(fields).filter(() => this.#random.chance(share))) as Partial<A>;
  }

  /** A value from 0 to `max`, or rarely one outside. */
  #enum(max: number): number {
    return this.#random.chance(0.005) ? this.#random.pick([-1, max + 1]) : this.#random.int(0, max);
  }

  #lease(): string {
    const own = this.#spec().leases.filter(({ id }) => id.startsWith('-') || leases.includes(id));
    if (own.length > 0 && this.#random.chance(0.8)) return this.#random.pick(own).id;
    return this.#random.pick([noLease, ...leases]);
  }

  #revision(): number {
    const random = this.#random;
    const { revision, compacted } = this.#spec();
    if (random.chance(0.1)) return random.pick([-1, 1, revision + 5, revision + 50]);
    return random.pick([compacted, revision, random.int(compacted, revision)]) + random.pick([-1, 0, 0, 1]);
  }

  #existing(): KeyValue {
    const spec = this.#spec();
    return this.#random.pick([{ key: this.#random.pick(this.#keys), ...absent }, ...keysAt(spec, spec.revision)]);
  }

  #keyRange(emptyShare = 0.005): KeyRange {
    const random = this.#random;
    const key = random.chance(emptyShare) ? '' : random.pick(this.#keys);
    if (random.chance(0.15)) return { key: '\0', rangeEnd: '\0' };
    return { key, rangeEnd: random.pick(['', '', '\0', 'b', random.pick(allKeys)]) };
  }

  #put(): object {
    const random = this.#random;
    const [ignoreValue, ignoreLease] = [random.chance(0.1), random.chance(0.1)];
    return {
      ...{ key: this.#keyRange().key, prevKv: random.chance(0.5), ignoreValue, ignoreLease },
      ...this.#some(ignoreValue ? 0.1 : 1, { value: random.pick(values) }),
      ...this.#some(ignoreLease ? 0.1 : 0.3, { lease: this.#lease() }),
    };
  }

  #range(isNested: boolean): object {
    const { modRevision, createRevision } = this.#existing();
    return {
      ...this.#keyRange(),
      ...this.#some(isNested ? 0.15 : 0.4, { revision: this.#revision(), serializable: true }),
      ...this.#some(0.5, { limit: this.#random.int(-1, 3), sortOrder: this.#enum(2), sortTarget: this.#enum(4) }),
      ...this.#some(0.1, {
        ...{ keysOnly: true, countOnly: true, minModRevision: modRevision, maxModRevision: modRevision },
        ...{ minCreateRevision: createRevision, maxCreateRevision: createRevision },
      }),
    };
  }

  #compare(): Sparse<Compare> {
    const kv = this.#existing();
    const { version, createRevision, modRevision, value } = this.#random.pick([kv, kv, absent, this.#existing()]);
    const lease = this.#random.pick([kv.lease, this.#lease()]);
    const target = this.#enum(4);
    return {
      ...(this.#random.chance(0.7) ? { key: kv.key } : this.#keyRange()),
      ...{ target, result: this.#enum(3) },
      ...[{ version }, { createRevision }, { modRevision }, { value: value.subarray(0, 200) }, { lease }][target],
    };
  }

  #txn(depth: number): object {
    const random = this.#random;
    const operation = (): object => {
      const kind = random.pick<DrawnKind>(['put', 'put', 'range', 'range', 'deleteRange', depth > 0 ? 'txn' : 'range']);
      return random.chance(0.003) ? {} : { [kind]: this.#request(kind, depth - 1) };
    };
    const upTo = (max: number, draw: () => object): object[] => Array.from({ length: random.int(0, max) }, draw);
    const isLong = random.chance(0.01);
    const compare = isLong ? Array(random.int(127, 129)).fill({ key: 'a' }) : upTo(2, () => this.#compare());
    return { compare, success: upTo(depth + 1, operation), failure: upTo(2, operation) };
  }
}
