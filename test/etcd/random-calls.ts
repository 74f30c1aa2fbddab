/** Seeded requests of the KV and Lease services, valid and invalid. */
import type { Random } from '../../src/platform/random.js';

/** At most twelve, because etcd's sort is stable only up to that length. */
const keys = ['\0', 'a', 'a\0', 'a\0\0', 'a\0\x01', 'a/1', 'a/2', 'ab', 'b', 'c', '\xff', '\xff\xff'];
const values = ['', 'x', 'y', 'xy', '\0\xff', 'z'.repeat(300)];
const leases = ['1', '2', '300', '-7', '9223372036854775807'];

/** Draws requests. The test keeps `revision` current. */
export class RandomCalls {
  revision = 1;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  lease(): string {
    return this.#random.pick(leases);
  }

  /** A revision near the current one, sometimes in the future. */
  nearby(): number {
    return Math.max(1, this.revision + 1 - this.#random.int(0, this.#random.pick([4, 40])));
  }

  keyRange(): { key: string; rangeEnd: string } {
    const random = this.#random;
    return {
      key: random.chance(0.01) ? '' : random.pick(keys),
      rangeEnd: random.pick(['', '', '\0', 'b', random.pick(keys)]),
    };
  }

  next(): readonly [name: string, request: object] {
    const random = this.#random;
    const n = random.int(0, 99);
    if (n < 30) return ['KV/Put', this.#put()];
    if (n < 55) return ['KV/Range', this.#range()];
    if (n < 60) return ['KV/DeleteRange', this.#delete()];
    if (n < 87) return ['KV/Txn', this.#txn(2)];
    if (n < 88) return ['KV/Compact', { revision: this.nearby(), physical: random.chance(0.2) }];
    if (n < 94) return ['Lease/LeaseGrant', { ID: this.lease(), TTL: random.pick([5000, 9000, 9000, 9e9 + 1]) }];
    if (n < 96) return ['Lease/LeaseRevoke', { ID: this.lease() }];
    return n < 99
      ? ['Lease/LeaseTimeToLive', { ID: this.lease(), keys: random.chance(0.8) }]
      : ['Lease/LeaseLeases', {}];
  }

  #some(chance: number, fields: object): object {
    return Object.fromEntries(Object.entries(fields).filter(() => this.#random.chance(chance)));
  }

  #put(): object {
    return {
      key: this.keyRange().key,
      ...this.#some(0.7, { value: this.#random.pick(values), prevKv: true }),
      ...this.#some(0.25, { lease: this.lease() }),
      ...this.#some(0.05, { ignoreValue: true, ignoreLease: true }),
    };
  }

  #delete(): object {
    return { ...this.keyRange(), ...this.#some(0.5, { prevKv: true, rangeEnd: '' }) };
  }

  #range(): object {
    const random = this.#random;
    return {
      ...this.keyRange(),
      ...this.#some(0.4, {
        limit: random.int(-1, 4),
        revision: this.nearby(),
        sortOrder: random.int(0, 2),
        sortTarget: random.int(0, 4),
      }),
      ...this.#some(0.08, {
        keysOnly: true,
        countOnly: true,
        serializable: true,
        minModRevision: this.nearby(),
        maxModRevision: this.nearby(),
        minCreateRevision: this.nearby(),
        maxCreateRevision: this.nearby(),
      }),
    };
  }

  #compare(): object {
    const random = this.#random;
    const revision = random.pick([0, this.nearby()]);
    const operands = [
      { version: random.int(0, 3) },
      { createRevision: revision },
      { modRevision: revision },
      { value: random.pick(values) },
      { lease: random.pick(['0', this.lease()]) },
    ];
    const target = random.int(0, 4);
    return {
      ...this.keyRange(),
      target,
      result: random.int(0, 3),
      ...(random.chance(0.95) ? operands[target] : random.pick(operands)),
    };
  }

  #txn(depth: number): object {
    const random = this.#random;
    const operation = (): object => {
      const n = random.int(0, depth > 0 ? 9 : 7);
      if (n < 3) return { requestPut: this.#put() };
      if (n < 7) return { requestRange: this.#range() };
      return n < 8 ? { requestDeleteRange: this.#delete() } : { requestTxn: this.#txn(depth - 1) };
    };
    const upTo = (most: number, draw: () => object): object[] => Array.from({ length: random.int(0, most) }, draw);
    return { compare: upTo(2, () => this.#compare()), success: upTo(4, operation), failure: upTo(3, operation) };
  }
}
