/**
 * Atomic writes that fail as a whole. A host skips a failing write of a `together` and does not report it. The client
 * therefore computes such writes itself, and stores their results unless the values that it read have changed.
 */
import { type BadArgument, badArgument, timedOut } from '../../../src/client/failure.js';
import { monotonicNowMs } from '../../../src/host/real-time.js';
import { applied } from '../../../src/key-value/applied.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { E } from '../../../src/spec/prelude.js';
import { type Expected, type KeyWrite, type Together, textOfKey } from '../shared/commands.js';
import { type ClientError, type CommandFailure, commandFailure } from './outcome.js';

type Answer<A> = Promise<E.Either<ClientError | CommandFailure | BadArgument, A>>;

/** The requests that `writeStrictly` sends, and the limit on the values that it computes. */
export interface StrictStore {
  readonly valueBytesMax: number;
  get(key: Uint8Array, timeoutMs: number): Answer<Uint8Array | null>;
  commit(request: Together, timeoutMs: number): Answer<boolean>;
}

/** Whether the write's success depends on the key's value. */
export const canFail = ({ tag }: KeyWrite): boolean =>
  tag === 'increment' || tag === 'add' || tag === 'append' || tag === 'overwrite';

/** Whether the key's TTL, which a commit cannot compare, decides if the write deletes the key. */
const dependsOnTtl = (write: KeyWrite): boolean =>
  write.tag === 'expire' && write.ttlMs === 0 && write.when !== 'always';

const valuesOf = (entries: readonly Expected[]): Map<string, Uint8Array | null> =>
  new Map(entries.map(({ key, value }) => [textOfKey(key), value]));

const allHold = (expected: readonly Expected[], found: readonly Expected[]): boolean => {
  const values = valuesOf(found);
  return expected.every(({ key, value }) => {
    const held = values.get(textOfKey(key)) ?? null;
    return held === null || value === null ? held === value : equalBytes(held, value);
  });
};

/** Replaces each write that can fail with one that stores its result and keeps the TTL. */
const computed = (
  writes: readonly KeyWrite[],
  found: readonly Expected[],
  valueBytesMax: number,
): E.Either<CommandFailure, readonly KeyWrite[]> => {
  const values = valuesOf(found);
  const results: KeyWrite[] = [];
  for (const write of writes) {
    const { key } = write;
    const held = { value: values.get(textOfKey(key)) ?? undefined, endsAtMs: Infinity };
    const { value, outcome } = applied(held, write, { timeMs: 0, valueBytesMax });
    if (outcome.tag === 'failed') return E.left(commandFailure(outcome.error));
    values.set(textOfKey(key), value ?? null);
    const isReplaced = canFail(write) && value !== undefined;
    results.push(isReplaced ? { tag: 'setWithTtl', key, value, when: 'always', ttlMs: null } : write);
  }
  return E.right(results);
};

/** Executes the valid `request`, or returns the error of its first failing write and changes nothing. */
export const writeStrictly = async (store: StrictStore, request: Together, timeoutMs: number): Answer<boolean> => {
  const { commands, expected } = request;
  const fallible = commands.filter(canFail);
  const [first] = fallible;
  if (first === undefined) return store.commit(request, timeoutMs);
  const keys = new Map([...fallible, ...expected].map(({ key }) => [textOfKey(key), key]));
  if (commands.some((write) => dependsOnTtl(write) && keys.has(textOfKey(write.key))))
    return E.left(badArgument('a conditional expire needs a TTL above 0 here, unless "strict" is false'));
  const deadlineMs = monotonicNowMs() + timeoutMs;
  const leftMs = (): number => Math.max(0, Math.ceil(deadlineMs - monotonicNowMs()));
  do {
    const reads = [...keys.values()].map(async (key) => ({ key, read: await store.get(key, leftMs()) }));
    const found: Expected[] = [];
    for (const { key, read } of await Promise.all(reads)) {
      if (E.isLeft(read)) return read;
      found.push({ key, value: read.right });
    }
    if (!allHold(expected, found)) return E.right(false);
    const writes = computed(commands, found, store.valueBytesMax);
    // A failure also needs a commit, without writes, to show that the keys had these values at the same time.
    const checked = E.isLeft(writes) ? { key: first.key, commands: [] } : { commands: writes.right };
    const done = await store.commit({ ...request, ...checked, expected: found }, leftMs());
    if (E.isLeft(done)) return done;
    if (done.right) return E.isLeft(writes) ? writes : done;
  } while (leftMs() > 0);
  const message = `CONFLICT: other requests kept changing the keys for ${timeoutMs} ms; nothing was executed`;
  return E.left({ ...timedOut(timeoutMs, false), message });
};
