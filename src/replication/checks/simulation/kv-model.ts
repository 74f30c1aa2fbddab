/**
 * Compares each step of the key-value application with a model that shares only its codecs and its refusals.
 */
import { isBeyondBudget } from '../../../checks/key-value/costly.js';
import { type Entry, entriesOf, latin1, liveIn, TableModel } from '../../../checks/key-value/model.js';
import type { ReplyCheck } from '../../../checks/key-value/reply-check.js';
import { isOverBudget, overBudget } from '../../../key-value/budget.js';
import { isOutOfMemory, outOfMemory } from '../../../key-value/quota.js';
import { equalValues } from '../../../refinement/values/index.js';
import type { Violation } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import { type KvState, kv } from '../../shared/applications/kv.js';
import {
  type KvOperation,
  type KvOperationReply,
  operationCodec,
  operationReplyCodec,
} from '../../shared/applications/kv-commands.js';
import type { ApplicationStep } from './log-order.js';

const valueBytesMax = 2 ** 20;
const malformed: KvOperationReply = { tag: 'refused', error: 'MALFORMED' };

const valueOrError = <A>(decoded: E.Either<string, A>): A | string =>
  E.isRight(decoded) ? decoded.right : decoded.left;

const storedIn = ({ values, ends }: KvState): Map<string, Entry> => entriesOf(values.keys(), values, ends);

type Entries = Iterable<readonly [string, Entry]>;

/** What keys and values count toward the quota of `state`. */
const dataBytesOf = ({ quota }: KvState, entries: Entries): number =>
  [...entries].reduce((sum, [key, { value }]) => {
    const packed = value.length > 256 ? 176 : 88;
    return sum + key.length + value.length + (quota?.ttlBytes === undefined ? key.length + 256 : packed);
  }, 0);

/** The same with their TTLs. */
const bytesOf = (state: KvState, entries: Entries): number =>
  [...entries]
    .filter(([, { endsAtMs }]) => endsAtMs < Infinity && state.quota?.ttlBytes !== undefined)
    .reduce((sum, [key]) => sum + key.length + 80, dataBytesOf(state, entries));

/** An expiry ends a key's version, even while the key is still stored. */
const versionsIn = ({ watched, ends }: KvState, timeMs: number): Map<string, number> =>
  new Map([...(watched?.versions ?? [])].filter(([key]) => (ends.get(key) ?? Infinity) > timeMs));

/** The application chooses when it removes expired keys, so key counts and memory use may or may not include them. */
class KvModel {
  readonly table: TableModel;
  readonly versions: Map<string, number>;
  readonly #before: KvState;
  readonly #expired: readonly (readonly [string, Entry])[];
  readonly #hasBudget: boolean;
  #issued: number;

  constructor(before: KvState, timeMs: number, hasBudget: boolean) {
    this.#hasBudget = hasBudget;
    const stored = storedIn(before);
    this.table = new TableModel(stored, timeMs, valueBytesMax);
    this.versions = versionsIn(before, timeMs);
    this.#before = before;
    this.#expired = [...stored].filter(([key]) => !this.table.entries.has(key));
    this.#issued = before.watched?.issued ?? 0;
  }

  /** Returns the allowed reply that is closest to `found`. */
  execute(operation: KvOperation, found: KvOperationReply): KvOperationReply {
    const { table } = this;
    const earlier = new Map(table.entries);
    table.changed.clear();
    const reply = this.#reply(operation, found);
    if (reply === overBudget) {
      table.entries = earlier;
      return reply;
    }
    const { limitBytes = Infinity } = this.#before.quota ?? {};
    const [used, margin] = [bytesOf(this.#before, table.entries), bytesOf(this.#before, this.#expired)];
    const growth = dataBytesOf(this.#before, table.entries) - dataBytesOf(this.#before, earlier);
    if (
      isOutOfMemory(operation, found) ? growth > 0 && used + margin > limitBytes : growth > margin && used > limitBytes
    ) {
      table.entries = earlier;
      return outOfMemory(operation);
    }
    for (const key of table.changed) this.versions.delete(key);
    return reply;
  }

  #reply(operation: KvOperation, found: KvOperationReply): KvOperationReply {
    const { table, versions } = this;
    if (this.#before.watched === undefined && ['versions', 'allIf'].includes(operation.tag)) return malformed;
    switch (operation.tag) {
      case 'all':
      case 'allIf': {
        const watched = operation.tag === 'allIf' ? operation.versions : [];
        const isCurrent = watched.every(({ key, version }) => versions.get(latin1(key)) === version);
        const commits = isCurrent && operation.expected.every((one) => table.holds(one));
        if (!commits) return { tag: 'all', replies: null };
        const work = table.executeAll(operation.commands);
        const isRefused = this.#hasBudget && isBeyondBudget(work, isOverBudget(operation, found));
        return isRefused ? overBudget : { tag: 'all', replies: work.outcomes };
      }
      case 'versions':
        return { tag: 'versions', versions: operation.keys.map((key) => this.#versionOf(key, operation.weighted)) };
      case 'size': {
        const atLeast = Math.max(table.entries.size, found.tag === 'number' ? found.number : 0);
        return { tag: 'number', number: Math.min(atLeast, table.entries.size + this.#expired.length) };
      }
      case 'keys': {
        const { keys, next } = found.tag === 'keys' ? found : { keys: [], next: null };
        const required = operation.from === 0 && next === null ? table.entries.keys() : [];
        const listed = [...keys.map(latin1).filter((key) => table.entries.has(key)), ...required];
        const page = new Set(listed.filter((key) => key.startsWith(latin1(operation.prefix ?? new Uint8Array()))));
        const advanced = next === null ? null : Math.max(next, operation.from + 1);
        return { tag: 'keys', keys: [...page].map((key) => Buffer.from(key, 'latin1')), next: advanced };
      }
      case 'clear':
        for (const key of table.entries.keys()) table.changed.add(key);
        table.entries.clear();
        return { tag: 'done', done: true };
      default:
        return table.execute(operation);
    }
  }

  #versionOf(key: Uint8Array, isWeighted = false): number {
    const known = this.versions.get(latin1(key));
    if (known !== undefined) return known;
    this.#issued += isWeighted ? Math.ceil(key.length / 128) || 1 : 1;
    this.versions.set(latin1(key), this.#issued);
    return this.#issued;
  }
}

/** Each step starts the model from the application's state, and compares the replies and the next state. */
export class KvModelCheck implements ReplyCheck {
  #violation: Violation | undefined;
  #compared = 0;

  readonly selfTests = {
    'a reply that differs from the key-value model': (): void => {
      const operations = [operationCodec.encode({ tag: 'length', key: Uint8Array.of(0) })];
      const replies = [operationReplyCodec.encode({ tag: 'length', length: 1 })];
      this.observe({ before: kv.initial, after: kv.initial, operations, replies, timeMs: 0 });
    },
  };

  observe({ before, after, operations, replies, timeMs, hasBudget = false }: ApplicationStep): void {
    const [model, state] = [new KvModel(before as KvState, timeMs, hasBudget), after as KvState];
    const commands = operations.map((bytes) => valueOrError(operationCodec.decode(bytes)));
    for (const [i, reply] of replies.entries()) {
      const [command, found] = [commands[i], valueOrError(operationReplyCodec.decode(reply))];
      const isDecoded = typeof command === 'object' && typeof found === 'object';
      const expected = isDecoded ? model.execute(command, found) : malformed;
      this.#compare('a command has the reply of the key-value model', found, expected, { command, timeMs });
      this.#compared++;
    }
    const stored = storedIn(state);
    this.#compare(
      'a step leaves the keys, TTLs, versions and memory use of the key-value model',
      [liveIn(stored, timeMs), [...versionsIn(state, timeMs)].sort(), state.quota?.usedBytes],
      [liveIn(model.table.entries, timeMs), [...model.versions].sort(), state.quota && bytesOf(state, stored)],
      { commands, timeMs },
    );
  }

  judge(): Violation | undefined {
    return this.#violation;
  }

  counts(): Readonly<Record<string, number>> {
    return { 'reply compared with the key-value model': this.#compared };
  }

  #compare(rule: string, found: unknown, expected: unknown, context: object): void {
    if (!equalValues(found, expected))
      this.#violation ??= { code: 'NOT_LINEARIZABLE', rule, evidence: { ...context, found, expected } };
  }
}
