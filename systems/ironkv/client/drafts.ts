/** Computes a Redis transaction in the gateway, and the request that commits it. */

import { appliedWithin, type Held, readBeside } from '../../../src/key-value/applied.js';
import { Budget } from '../../../src/key-value/budget.js';
import * as kv from '../../../src/key-value/commands.js';
import { asOutcomeOf, narrowed } from '../../../src/redis/partial-reads.js';
import { guessedBytesMax, keysToKnow } from '../../../src/redis/sharded/predictable.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { type Together, textOfKey, wireMax } from '../shared/commands.js';
import { fitsMessages } from './requests.js';

/** The maximum total size of the values that a transaction reads, and separately of those that it returns. */
export const valuesBytesMax = 4 * wireMax.valueBytes;

/** An uncommitted transaction: the values read, and the resulting writes and outcomes. */
interface Draft {
  readonly expected: readonly kv.Expected[];
  readonly writes: readonly kv.Write[];
  readonly outcomes: readonly kv.Outcome[];
  /** Whether an outcome may depend on a TTL that was read. */
  readonly usesTtl: boolean;
}

/** The total size of the values that a transaction read or will return. A value that is in both sets counts once. */
export const bytesHeldBy = ({ expected, outcomes }: Draft): number => {
  const values = new Set(expected.map(({ value }) => value));
  for (const outcome of outcomes) if (outcome.tag === 'value') values.add(outcome.value);
  return [...values].reduce((sum, value) => sum + (value?.length ?? 0), 0);
};

/** The distinct keys in order, so that each range is asked once. */
export const byText = (all: readonly { readonly key: Uint8Array }[]): ReadonlyMap<string, Uint8Array> => {
  const keys = all.map(({ key }) => key);
  return new Map(keys.sort(Buffer.compare).map((key) => [textOfKey(key), key]));
};

/**
 * The request that commits a draft unless one of `keys` has changed. It compares their `versions`, or else the values
 * that were read. Returns `undefined` if no commit is needed, because there is no key, or a single key that is only
 * watched or (without versions) of which only the value is read.
 */
export const commitOf = (
  { expected, writes: commands, usesTtl }: Draft,
  keys: readonly Uint8Array[],
  versions: readonly number[] | null,
): Together | undefined => {
  const [key] = keys;
  // The TTL is a second read. A write between the two would pair the old value with the new TTL.
  const isOneRead =
    keys.length === 1 && (versions === null ? commands.length === 0 && !usesTtl : expected.length === 0);
  if (key === undefined || isOneRead) return undefined;
  if (versions === null) return { tag: 'together', key, expected, commands };
  const current = keys.map((one, i) => ({ key: one, version: versions[i] as number }));
  return { tag: 'togetherIf', key, versions: current, expected: [], commands };
};

export const sameValue = (found: Uint8Array | undefined, value: Uint8Array | null): boolean =>
  found === undefined || value === null ? found === (value ?? undefined) : equalBytes(found, value);

/** Executes the commands locally on `held`. Returns the limit instead if they or their replies exceed one. */
export const draftOf = (
  held: ReadonlyMap<string, Held>,
  keys: ReadonlyMap<string, Uint8Array>,
  commands: readonly kv.Command[],
  valueBytesMax: number,
): Draft | 'budget' | 'values' => {
  const now = new Map(held);
  const writes: kv.Write[] = [];
  const outcomes: kv.Outcome[] = [];
  let answerPayloadBytes = 0;
  const budget = new Budget();
  const bounds = { timeMs: 0, valueBytesMax };
  for (const command of commands) {
    const key = textOfKey(command.key);
    const before = now.get(key) as Held;
    // Reads are not sent to the host, so they are free.
    const made = kv.isRead(command)
      ? readBeside(budget, key, before, narrowed(command), bounds)
      : appliedWithin(budget, key, before, command, bounds);
    if (made === undefined) return 'budget';
    now.set(key, made);
    const { outcome } = made;
    answerPayloadBytes += outcome.tag === 'value' ? (outcome.value?.length ?? 0) : 0;
    if (answerPayloadBytes > valuesBytesMax) return 'values';
    const tookPlace = outcome.tag !== 'failed' && (outcome.tag !== 'done' || outcome.done);
    // Send an `expire` without its condition. The reply is already computed, and by commit time the remaining TTL is
    // shorter, so the host could evaluate the condition differently.
    if (!kv.isRead(command) && tookPlace)
      writes.push(command.tag === 'expire' ? { ...command, when: 'always' } : command);
    outcomes.push(asOutcomeOf(command, outcome));
  }
  const expected = [...keys].map(([text, key]) => ({ key, value: held.get(text)?.value ?? null }));
  return { expected, writes, outcomes, usesTtl: commands.some(({ tag }) => tag === 'ttl' || tag === 'expire') };
};

/**
 * The request for a transaction whose outcomes follow from its `expected` values alone, so that it needs no reads.
 * `undefined` for other transactions.
 */
export const commitOfKnown = (
  commands: readonly kv.Command[],
  expected: readonly kv.Expected[],
  keys: ReadonlyMap<string, Uint8Array>,
  valueBytesMax: number,
): { readonly command: Together; readonly outcomes: readonly kv.Outcome[] } | undefined => {
  const values = new Map(expected.map(({ key, value }) => [textOfKey(key), value]));
  const [first] = commands;
  if (first === undefined || !keysToKnow(commands)?.every((key) => values.has(textOfKey(key)))) return undefined;
  const held = new Map(
    [...keys.keys()].map((key) => [key, { value: values.get(key) ?? undefined, endsAtMs: Infinity }]),
  );
  const draft = draftOf(held, keys, commands, valueBytesMax);
  if (typeof draft === 'string') return undefined;
  const command: Together = { tag: 'together', key: first.key, expected, commands: draft.writes };
  // The owner logs the request. Reading the versions costs less than a large expected value.
  const expectedBytes = expected.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
  return expectedBytes <= guessedBytesMax && fitsMessages(command) ? { command, outcomes: draft.outcomes } : undefined;
};
