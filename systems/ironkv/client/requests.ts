/** Client-side validation of commands and outcomes. */

import { numberBytesMax } from '../../../src/key-value/commands.js';
import { isOutOfMemory } from '../../../src/key-value/quota.js';
import { notBytesOrText } from '../../../src/key-value/text-arguments.js';
import { isInt } from '../../../src/network/codec/schema.js';
import { natMax } from '../../../src/spec/nat.js';
import {
  type Command,
  isRead,
  isTogether,
  longestIn,
  type Outcome,
  type Together,
  ttlMsMax,
  valueBytesIn,
  versionsIn,
  wireMax,
} from '../shared/commands.js';
import type { Session } from '../shared/messages.js';

const outcomeTags: Readonly<Record<Command['tag'], Outcome['tag']>> = {
  get: 'value',
  length: 'length',
  ttl: 'ttl',
  keys: 'keys',
  set: 'done',
  setWithTtl: 'done',
  delete: 'done',
  compareAndSet: 'done',
  expire: 'done',
  together: 'done',
  togetherIf: 'done',
  togetherCounted: 'number',
  readAll: 'all',
  version: 'number',
  increment: 'number',
  append: 'number',
  overwrite: 'number',
  add: 'sum',
};

/** Commands that can execute and still fail. */
const fallible: ReadonlySet<Command['tag']> = new Set([
  'increment',
  'append',
  'overwrite',
  'add',
  'together',
  'togetherIf',
  'togetherCounted',
  'readAll',
]);

/** Commands that can fail only because of the memory quota. */
const storing: ReadonlySet<Command['tag']> = new Set(['set', 'setWithTtl', 'compareAndSet']);

/** Whether this kind of outcome is possible for the command. */
export const fits = ({ tag }: Command, outcome: Outcome): boolean =>
  outcome.tag === outcomeTags[tag] ||
  (tag === 'togetherCounted' && outcome.tag === 'done' && !outcome.done) ||
  (outcome.tag === 'failed' && (fallible.has(tag) || (storing.has(tag) && isOutOfMemory({ tag }, outcome))));

const bytesProblem = (bytes: unknown): string | undefined => (bytes instanceof Uint8Array ? undefined : notBytesOrText);

const isWireInteger = (n: number): boolean => Number.isSafeInteger(n) && !Object.is(n, -0);

/** Builds the check of a field that must be one of `choices`. */
const oneOf =
  (field: string, choices: readonly string[]) =>
  (given: string): string | undefined =>
    choices.includes(given) ? undefined : `"${field}" must be ${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}`;

const whenProblem = oneOf('when', ['always', 'absent', 'present']);
const ttlWhenProblem = oneOf('when', ['always', 'endless', 'ending', 'longer', 'shorter']);
const kindProblem = oneOf('kind', ['integer', 'decimal']);
const readTagProblem = oneOf('tag', ['get', 'length']);
const tagProblem = oneOf('tag', Object.keys(outcomeTags));

const ttlProblem = (ttlMs: number | null): string | undefined =>
  ttlMs === null || isInt(ttlMs, 0, ttlMsMax) ? undefined : 'a TTL must be a whole number of milliseconds, up to 2^52';

const operandProblem = (by: unknown): string | undefined =>
  by instanceof Uint8Array && by.length <= numberBytesMax
    ? undefined
    : `"by" must be a number as decimal text, of at most ${numberBytesMax} bytes`;

const partProblem = (part: Command): string | undefined =>
  isRead(part) || isTogether(part) ? `a transaction takes only single-key writes, not "${part.tag}"` : problemOf(part);

const readProblem = (part: Command): string | undefined => readTagProblem(part.tag) ?? bytesProblem(part.key);

const togetherProblem = (together: Together): string | undefined => {
  const { expected, commands } = together;
  for (const { key, version } of versionsIn(together)) {
    const problem =
      bytesProblem(key) ?? (isInt(version, 0, natMax) ? undefined : 'a version must be a non-negative integer');
    if (problem !== undefined) return problem;
  }
  for (const { key, value } of expected) {
    const problem = bytesProblem(key) ?? (value === null ? undefined : bytesProblem(value));
    if (problem !== undefined) return problem;
  }
  for (const command of commands) {
    const problem = partProblem(command);
    if (problem !== undefined) return problem;
  }
  return undefined;
};

/** The first problem found in the command's arguments, ignoring the size of keys and values. */
export const problemOf = (command: Command): string | undefined => {
  const problem = bytesProblem(command.key);
  if (problem !== undefined) return problem;
  switch (command.tag) {
    case 'increment':
      return isWireInteger(command.by) ? undefined : 'the increment must be an integer within ±(2^53 - 1), and not -0';
    case 'set':
      return whenProblem(command.when) ?? bytesProblem(command.value);
    case 'setWithTtl':
      return ttlProblem(command.ttlMs) ?? whenProblem(command.when) ?? bytesProblem(command.value);
    case 'expire':
      return ttlProblem(command.ttlMs) ?? ttlWhenProblem(command.when);
    case 'append':
      return bytesProblem(command.value);
    case 'overwrite':
      return isInt(command.at, 0, natMax) ? bytesProblem(command.value) : '"at" must be a non-negative integer';
    case 'add':
      return operandProblem(command.by) ?? kindProblem(command.kind);
    case 'keys':
      return isInt(command.count, 1, wireMax.keys) ? undefined : `"count" must be an integer from 1 to ${wireMax.keys}`;
    case 'compareAndSet':
      return bytesProblem(command.value) ?? (command.old === null ? undefined : bytesProblem(command.old));
    case 'readAll':
      return command.reads.map(readProblem).find((one) => one !== undefined);
    case 'togetherCounted':
    case 'together':
    case 'togetherIf':
      return togetherProblem(command);
    default:
      return tagProblem(command.tag);
  }
};

const bytesOfKeys = (parts: readonly { readonly key: Uint8Array }[]): number =>
  parts.reduce((sum, { key }) => sum + key.length, 0);

/** With so many parts, their encoding counts too. */
const partBytes = 32;

/** The bytes of all keys and values in `command`. */
const payloadBytesOf = (command: Command): number => {
  if (command.tag === 'readAll') return bytesOfKeys(command.reads);
  if (!isTogether(command)) return command.key.length + valueBytesIn(command);
  const watched = bytesOfKeys(versionsIn(command));
  const found = command.expected.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), watched);
  return command.commands.reduce((sum, one) => sum + one.key.length + valueBytesIn(one), found);
};

const partsIn = (command: Command): number => {
  if (command.tag === 'readAll') return command.reads.length;
  return isTogether(command) ? versionsIn(command).length + command.expected.length + command.commands.length : 0;
};

/** About the size of `command` in a message. Many short values make it as large as a long one does. */
export const messageBytesOf = (command: Command): number => payloadBytesOf(command) + partsIn(command) * partBytes;

/** A message has room for two values of the maximum size, because `compareAndSet` needs that. */
const messageBytesMax = 2 * wireMax.valueBytes;

/** Whether `command` fits the wire format. A cluster's own limits are lower. */
export const fitsMessages = (command: Command): boolean => {
  const { keyBytes, valueBytes } = longestIn(command);
  if (keyBytes > wireMax.keyBytes || valueBytes > wireMax.valueBytes) return false;
  if (command.tag === 'readAll' || command.tag === 'togetherCounted')
    return partsIn(command) <= wireMax.bulk && messageBytesOf(command) <= messageBytesMax;
  return !isTogether(command) || (partsIn(command) <= wireMax.together && payloadBytesOf(command) <= messageBytesMax);
};

/** Whether two session IDs are equal. */
export const sameSession = (a: Session, b: Session): boolean => a.number === b.number && a.nonce === b.nonce;
