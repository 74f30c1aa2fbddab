/** etcd's KV service over plain lists. It shares only the codec with the store. */
import {
  type Compare,
  type KeyRange,
  type KeyValue,
  noLease,
  type Operation,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
} from '../../api/messages.js';
import { absent, keysAt, revisionOf, type SpecWrite } from '../../spec.js';
import { refusals } from './refusal.js';
import { bytesOfWrites, type Model, requireSpace } from './space.js';
import { validate } from './validation.js';

type Field = string | number | bigint | Uint8Array;

const order = (a: Field = 0, b: Field = 0): number =>
  a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.compare(a, b) : Number(a > b) - Number(a < b);

const within = (keys: readonly KeyValue[], { key, rangeEnd }: KeyRange): readonly KeyValue[] =>
  keys.filter((kv) => (rangeEnd === '' ? kv.key === key : kv.key >= key && (rangeEnd === '\0' || kv.key < rangeEnd)));

const rangeOf = (keys: readonly KeyValue[], r: RangeRequest): object => {
  const all = within(keys, r);
  if (r.countOnly) return { count: all.length };
  const limit = r.limit > 0 ? r.limit : Infinity;
  const bounds = [r.minModRevision, r.maxModRevision, r.minCreateRevision, r.maxCreateRevision];
  // Without an order or a filter, etcd fetches one key beyond the limit, and sorts only those.
  const fetched = r.sortOrder === 0 && bounds.every((bound) => bound === 0) ? all.slice(0, limit + 1) : all;
  const field = (kv: KeyValue) => [kv.key, kv.version, kv.createRevision, kv.modRevision, kv.value][r.sortTarget];
  const found = fetched
    .filter((kv) => kv.modRevision >= r.minModRevision && kv.modRevision <= (r.maxModRevision || Infinity))
    .filter((kv) => kv.createRevision >= r.minCreateRevision && kv.createRevision <= (r.maxCreateRevision || Infinity))
    .sort((a, b) => (r.sortOrder === 2 ? order(field(b), field(a)) : order(field(a), field(b))));
  const kvs = found.slice(0, limit).map((kv) => (r.keysOnly ? { ...kv, value: absent.value } : kv));
  return { kvs, more: found.length > limit, count: all.length };
};

const valueTarget = 3;

const isTrue = (keys: readonly KeyValue[], compare: Compare): boolean => {
  const found = within(keys, compare);
  if (found.length === 0 && compare.target === valueTarget) return false;
  const field = (of: Omit<KeyValue, 'key'>) =>
    [of.version, of.createRevision, of.modRevision, of.value, BigInt(of.lease)][compare.target];
  const signs = (found.length > 0 ? found : [absent]).map((kv) => order(field(kv), field(compare)));
  return signs.every((sign) => [sign === 0, sign > 0, sign < 0, sign !== 0][compare.result]);
};

/** The execution of one request. */
class Execution {
  readonly writes: SpecWrite[] = [];
  readonly #model: Model;
  readonly #before: readonly KeyValue[];

  constructor(model: Model) {
    this.#model = model;
    this.#before = keysAt(model.spec, model.spec.revision);
  }

  get revision(): number {
    return this.#model.spec.revision + Math.sign(this.writes.length);
  }

  get #keys(): readonly KeyValue[] {
    return this.writes.length === 0 ? this.#before : revisionOf(this.#model.spec, this.writes).keys;
  }

  /** etcd checks all puts of the chosen branches, and then all ranges, before it executes any. */
  check(operation: Operation): void {
    const { revision, compacted, leases } = this.#model.spec;
    const chosen = this.#chosen(operation);
    for (const put of chosen.flatMap((one) => one.put ?? [])) {
      if (operation.txn) this.#previous(put);
      if (put.lease !== noLease && !leases.some(({ id }) => id === put.lease)) throw refusals.leaseNotFound;
    }
    for (const range of chosen.flatMap((one) => one.range ?? [])) {
      if (range.revision > revision) throw refusals.futureRevision;
      if (range.revision > 0 && range.revision < compacted) throw refusals.compacted;
    }
  }

  run({ range, put, deleteRange, txn }: Operation): object {
    if (range) return rangeOf(range.revision > 0 ? keysAt(this.#model.spec, range.revision) : this.#keys, range);
    if (put) return this.#put(put);
    if (txn) return { succeeded: this.#succeeds(txn), responses: this.#branch(txn).map((one) => this.#nested(one)) };
    const found = deleteRange ? within(this.#keys, deleteRange) : [];
    this.writes.push(...found.map(({ key }) => ({ key, value: null, lease: noLease })));
    return { deleted: found.length, prevKvs: deleteRange?.prevKv ? found : [] };
  }

  #nested(operation: Operation): object {
    const response = this.run(operation);
    if (operation.txn) return { txn: { header: {}, ...response } };
    const kind = operation.range ? 'range' : operation.put ? 'put' : 'deleteRange';
    return { [kind]: { header: { revision: this.revision }, ...response } };
  }

  #put(put: PutRequest): object {
    const previous = this.#previous(put);
    const { value } = (put.ignoreValue && previous) || put;
    const { lease } = (put.ignoreLease && previous) || put;
    this.writes.push({ key: put.key, value, lease });
    requireSpace(this.#model, bytesOfWrites(this.#model, this.writes));
    return { prevKv: put.prevKv ? previous : undefined };
  }

  #previous({ key, ignoreValue, ignoreLease }: PutRequest): KeyValue | undefined {
    const previous = this.#keys.find((kv) => kv.key === key);
    if (previous === undefined && (ignoreValue || ignoreLease)) throw refusals.keyNotFound;
    return previous;
  }

  #succeeds(txn: TxnRequest): boolean {
    return txn.compare.every((compare) => isTrue(this.#before, compare));
  }

  #branch(txn: TxnRequest): readonly Operation[] {
    return this.#succeeds(txn) ? txn.success : txn.failure;
  }

  #chosen(operation: Operation): readonly Operation[] {
    return operation.txn ? this.#branch(operation.txn).flatMap((inner) => this.#chosen(inner)) : [operation];
  }
}

/** The response to an operation, the revision in its header, and its writes. Throws a `Refusal`. */
export const operate = (
  model: Model,
  operation: Operation,
): { response: object; revision: number; writes: readonly SpecWrite[] } => {
  validate(operation);
  const execution = new Execution(model);
  execution.check(operation);
  return { response: execution.run(operation), revision: execution.revision, writes: execution.writes };
};
