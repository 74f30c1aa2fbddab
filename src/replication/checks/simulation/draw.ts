/** Generates a simulated cluster's parameters and its clients' requests from the seed. */

import { drawKeyCommand, drawValue } from '../../../checks/key-value/commands.js';
import type { Random } from '../../../platform/random.js';
import { positions } from '../../../protocol/maps/persistent-map.js';
import {
  encodeCommand,
  type KvCommand,
  type KvKeyCommand,
  type KvOperation,
  operationCodec,
} from '../../shared/applications/kv-commands.js';
import { defaultServiceParameters, type Limits, type ServiceParameters } from '../../shared/configuration.js';
import type { Sizes } from '../../shared/sizes.js';
import type { KvWorkload } from './steering.js';

/** The keys that clients use. */
export const keys = ['a', 'b', 'c'].map((key) => Buffer.from(key));

/** The byte of the digit 0. */
const zero = 0x30;

/** The share of values that are close to `requestBytesMax`, and so may need several datagrams. */
const largeShare = 0.03;

/** Whether a machine only reads. Each machine has its own source of randomness, which identifies it here. */
const onlyReads = new WeakMap<Random, boolean>();

/** The case of `kvCommands` for the next command: 0 reads, and 1 stores. */
const drawCase = (random: Random, workload: KvWorkload['workload']): number => {
  if (workload === undefined) return random.int(0, 5);
  if (workload === 'mostly reads') return random.pick([0, 0, 0, 1]);
  if (!onlyReads.has(random)) onlyReads.set(random, random.chance(0.5));
  return onlyReads.get(random) === true ? 0 : 1;
};

/** Generates key-value commands, with values below `requestBytesMax`. A random digit selects the command's variant. */
export const kvCommands =
  (requestBytesMax: number, { workload, oneKey = false, valueBytes = 1 }: KvWorkload = {}) =>
  (random: Random): Uint8Array => {
    const key = oneKey ? (keys[0] as Uint8Array) : random.pick(keys);
    const digit = Buffer.from(String(random.int(0, 9)).repeat(valueBytes));
    const value = random.chance(largeShare) ? Buffer.alloc(Math.floor(requestBytesMax * 0.8), digit) : digit;
    const kind = (digit[0] as number) - zero;
    switch (drawCase(random, workload)) {
      case 0:
        return encodeCommand(reading(key, kind));
      case 1:
        return encodeCommand(storing(key, value, kind));
      case 2:
        return encodeCommand(kind === 0 ? all(deleted(key), counted(otherThan(key))) : deleted(key));
      case 3: {
        const old = random.chance(0.5) ? null : digit;
        return encodeCommand({ tag: 'compareAndSet', key, old, value: Buffer.from('5') });
      }
      case 4:
        return encodeCommand(ending(key, value, kind, random.pick(ttlsMs)));
      default:
        return encodeCommand(kind === 0 ? { tag: 'increment', key, by: -7 } : counted(key));
    }
  };

/** Any operation except `clear`, which the per-key history cannot record. Redis clients send that one. */
export const anyOperation = (random: Random): KvOperation => {
  const upTo = <A>(max: number, draw: (key: Uint8Array) => A): A[] =>
    Array.from({ length: random.int(0, max) }, () => draw(random.pick(keys)));
  if (random.chance(0.6)) return drawKeyCommand(random, random.pick(keys));
  const expected = upTo(1, (key) => ({ key, value: random.pick([null, drawValue(random)]) }));
  const commands = upTo(3, (key) => drawKeyCommand(random, key));
  return random.pick<KvOperation>([
    { tag: 'all', expected, commands },
    { tag: 'allIf', versions: upTo(1, (key) => ({ key, version: random.int(0, 3) })), expected, commands },
    { tag: 'versions', keys: upTo(2, (key) => key), weighted: random.chance(0.5) },
    { tag: 'size' },
    { tag: 'keys', from: random.pick([0, 0, random.int(0, positions - 1)]), count: random.pick([1, 1000]) },
  ]);
};

/** `next`, with `anyOperation` for a third of its commands. */
export const withAnyOperation =
  (next: (random: Random) => Uint8Array) =>
  (random: Random): Uint8Array =>
    random.chance(1 / 3) ? operationCodec.encode(anyOperation(random)) : next(random);

/** The TTLs that clients use. Some end before the next request, and some outlast the run. */
const ttlsMs = [0, 5, 50, 500, 60_000];

const otherThan = (key: Uint8Array): Uint8Array => (key === keys[0] ? keys[1] : keys[0]) as Uint8Array;

const all = (...commands: readonly KvKeyCommand[]): KvCommand => ({ tag: 'all', expected: [], commands });

const deleted = (key: Uint8Array): KvKeyCommand => ({ tag: 'delete', key });
const counted = (key: Uint8Array): KvKeyCommand => ({ tag: 'increment', key, by: 1 });
const set = (key: Uint8Array, value: Uint8Array): KvKeyCommand => ({ tag: 'set', key, value, when: 'always' });

const reading = (key: Uint8Array, kind: number): KvCommand => {
  switch (kind) {
    case 0:
      return { tag: 'length', key };
    case 1:
      return all({ tag: 'get', key }, { tag: 'get', key: otherThan(key) });
    case 2:
    case 3:
      return { tag: 'ttl', key };
    default:
      return { tag: 'get', key };
  }
};

/** A command that sets, keeps or clears a key's TTL. */
const ending = (key: Uint8Array, value: Uint8Array, kind: number, ttlMs: number): KvCommand => {
  switch (kind) {
    case 0:
      return { tag: 'expire', key, ttlMs: null, when: 'ending' };
    case 1:
      return { tag: 'expire', key, ttlMs, when: 'longer' };
    case 2:
      return { tag: 'setWithTtl', key, value, when: 'present', ttlMs: null };
    case 3:
    case 4:
      return { tag: 'setWithTtl', key, value, when: 'absent', ttlMs };
    case 5:
    case 6:
      return { tag: 'expire', key, ttlMs, when: 'always' };
    default:
      return { tag: 'setWithTtl', key, value, when: 'always', ttlMs };
  }
};

const storing = (key: Uint8Array, value: Uint8Array, kind: number): KvCommand => {
  switch (kind) {
    case 0:
      return { tag: 'set', key, value, when: 'absent' };
    case 1:
      return { tag: 'set', key, value, when: 'present' };
    case 2:
      return all({ tag: 'get', key }, set(key, value));
    case 3:
      return { tag: 'append', key, value };
    case 4:
      return all(set(key, Buffer.from('3')), set(otherThan(key), Buffer.from('4')));
    case 5:
      return { tag: 'overwrite', key, at: 1, value: Buffer.from('7') };
    case 6:
      return { tag: 'add', key, by: Buffer.from('12'), kind: 'integer' };
    case 7: {
      const expected = [{ key, value: Buffer.from('3') }];
      return { tag: 'all', expected, commands: [set(key, value), counted(otherThan(key))] };
    }
    default:
      return set(key, value);
  }
};

/** Picks uniformly from the requests that a user's application lists. */
export const requestsOf =
  (requests: readonly (string | Uint8Array)[]) =>
  (random: Random): Uint8Array => {
    const request = random.pick(requests);
    return typeof request === 'string' ? new TextEncoder().encode(request) : new Uint8Array(request);
  };

/** A request to the counter. Its random byte makes the reuse of a seqno detectable. */
export const increment = (random: Random): Uint8Array => Uint8Array.of(random.int(0, 255));

/** Small bounds, so that logs, sessions, windows, replies and pieces of states are full within a short run. */
export const drawServiceParameters = (random: Random): ServiceParameters => ({
  ...defaultServiceParameters,
  logLengthMax: random.pick([4, 8, 32, 1024]),
  batchRequestsMax: random.pick([1, 2, 8]),
  batchBytesMax: random.pick([100, 200, 1 << 18, 1 << 18]),
  requestBytesMax: random.pick([64, 256, 8_000]),
  requestsHeldMax: random.pick([8, 64, 65_536]),
  heldBytesMax: random.pick([100, 1 << 26, 1 << 26]),
  sessionsMax: random.pick([2, 4, 8, 64]),
  sessionIdleMs: random.pick([0, 10, 40]),
  sessionWindow: random.pick([1, 2, 8, 64]),
  replyBytesMax: random.pick([40, 400, 1 << 26]),
  retainOpsMax: random.pick([1, 8, 1024]),
  retainBytesMax: random.pick([500, 1 << 25]),
  catchUpOpsMax: random.pick([1, 4, 64]),
  catchUpBytesMax: random.pick([200, 1 << 18]),
  pieceBytesMax: random.pick([24, 200, 1 << 17]),
  transferTriesMax: random.pick([1, 8]),
});

/** Small thresholds, so that a short run compacts queues, copies bytes and cuts steps short. */
export const drawSizes = (random: Random): Sizes => ({
  wasteBytesMax: random.pick([0, 100, 16_384]),
  queueUnusedMax: random.pick([0, 2, 1024]),
  // One draw sets both, because saved seeds depend on the number of draws.
  ...random.pick([1, 4, 64].map((size) => ({ comparisonsMax: size, digestEntriesMax: size }))),
  // Low limits are the minority: they make all steps small, and large steps must be checked too.
  ...random.pick([
    ...[1, 4, 64, 64].map((roundsMax) => ({ roundsMax, longBatchBytes: 1024 })),
    { roundsMax: 64, longBatchBytes: 0 },
  ]),
});

/** New session limits. They never allow fewer sessions than `parameters`, which determined the number of clients. */
export const drawLimits = (random: Random, { sessionsMax, sessionShare }: ServiceParameters): Limits => ({
  sessionsMax: sessionsMax + random.pick([0, 1, 64]),
  sessionIdleMs: random.pick([0, 10, 40]),
  sessionShare: sessionShare + random.pick([0, 1]),
  replyBytesMax: random.pick([1024, 4096, 1 << 26]),
});
