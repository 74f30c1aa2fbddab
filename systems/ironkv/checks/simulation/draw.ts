/** Generates a simulated cluster from a seed: small limits, keys at range bounds, and a wide mix of commands. */

import { drawKeyCommand } from '../../../../src/checks/key-value/commands.js';
import { costlyCommands, costlyKey } from '../../../../src/checks/key-value/costly.js';
import { drawNumbers, type ParameterChoices } from '../../../../src/checks/simulator/steering.js';
import type { Random } from '../../../../src/platform/random.js';
import { bytesOfKey, type Command } from '../../shared/commands.js';
import { defaultParameters, type Parameters } from '../../shared/configuration.js';
import type { Sizes } from '../../shared/sizes.js';
import type { SessionHabits } from './client.js';
import type { KvSteering } from './steering.js';

/** Small windows, pieces and tables, so that rare events occur in a short run. */
const parameterChoices: ParameterChoices<Parameters> = {
  keyBytesMax: 8,
  valueBytesMax: { oneOf: [32, 40, 64] },
  sessionWindowMax: { oneOf: [1, 2, 4, 16] },
  sessionsMax: { oneOf: [2, 4, 8, 64, 64] },
  sessionsAnnounced: { oneOf: [1, 2, 8, 1 << 20] },
  sessionsPerMessageMax: { oneOf: [1, 2, 8, 64] },
  delegateBytesMax: { oneOf: [1, 50, 400, 32_768] },
  delegateKeysMax: { oneOf: [1, 2, 8, 256] },
  deliveriesMax: { oneOf: [1, 2, 8] },
  movesMax: { oneOf: [1, 2, 64] },
  resendMs: { from: 5, to: 60 },
  resendMsMax: { oneOf: [60, 200, 400] },
  resendMax: { oneOf: [1, 4] },
  rangesPerStatusMax: { oneOf: [1, 4, 256] },
  loadPeriodMs: { oneOf: [10, 100, 1000] },
  receiveMax: { oneOf: [1, 4, 64] },
  delegateRestMs: { oneOf: [0, 2, 5] },
  deliveryBytesMax: { oneOf: [1, 60, 400, 32_768] },
  deliveryBytesPerMs: { oneOf: [4, 32, 4096] },
  stepBytesMax: { oneOf: [1, 16, 64, 1 << 20, 1 << 20] },
};

/** The parameters of a run. A plant's `steered` choices replace the usual ones. */
export const drawParameters = (random: Random, steered?: ParameterChoices): Parameters => ({
  ...defaultParameters,
  ...drawNumbers(random, { ...parameterChoices, ...steered }),
});

/** Small thresholds, so that a short run splits and merges chunks, and fills slabs and samples. */
export const drawSizes = (random: Random): Sizes => {
  const chunkKeysMax = random.pick([2, 4, 8, 256]);
  return {
    chunkKeysMax,
    chunkKeysMin: random.int(1, chunkKeysMax),
    logSlack: random.pick([0, 1, 8, 1024]),
    sampleMax: random.pick([1, 8, 2048]),
    lookedAtMax: random.pick([1, 2, 8]),
    slabBytes: random.pick([16, 64, 4096]),
    slabValueBytesMax: random.pick([1, 8, 16]),
    // Derived from `chunkKeysMax`, because another random draw would change the runs of recorded seeds.
    versionsKept: chunkKeysMax / 2,
  };
};

/** The behavior of a session's users. Some sessions have more users than window slots, or short timeouts. */
export const drawHabits = (
  random: Random,
  { sessionWindowMax }: Parameters,
  thinkMsMax: number,
  { habits = {} }: KvSteering = {},
): SessionHabits => ({
  ordered: habits.ordered ?? random.chance(0.4),
  window: habits.window ?? random.int(1, sessionWindowMax),
  users: habits.users ?? random.pick([1, 1, 2, 4]),
  startMsMax: habits.startMsMax ?? 30,
  thinkMsMax,
  unknownMax: habits.unknownMax ?? 12,
  requestsMax: habits.requestsMax ?? Infinity,
  retryMs: habits.retryMs ?? random.int(10, 60),
  retryMsMax: habits.retryMsMax ?? random.int(60, 200),
  renewMs: habits.renewMs ?? random.pick([100, 500, 2_000, 60_000]),
  timeoutMs: habits.timeoutMs ?? random.pick([50, 150, 600, Infinity]),
  changeShare: habits.changeShare ?? random.pick([0, 0, 0.05]),
});

/**
 * The behavior of a gateway connection: ordered and pipelined. One in three uses the timeout in `habits`, unless
 * `patientGateways` is set. The others never time out.
 */
export const ofConnection = (
  habits: SessionHabits,
  { sessionWindowMax }: Parameters,
  random: Random,
  { patientGateways = false }: KvSteering = {},
): SessionHabits => ({
  ...habits,
  ordered: true,
  window: sessionWindowMax,
  users: 2 * habits.users,
  timeoutMs: !patientGateways && random.chance(1 / 3) ? habits.timeoutMs : Infinity,
});

const numbered = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `k${String(i).padStart(2, '0')}`);

/** Key sets: small ones for contention, large ones for multi-piece moves, and keys adjacent in byte order. */
const keySets: readonly (readonly string[])[] = [
  ['a', 'b', 'c'],
  ['', 'a', 'b', 'm', 'z'],
  numbered(12),
  numbered(60),
  ['a', 'a\x00', 'a\x00\x00', 'a\xff', 'a\xff\xff', 'b', '\xff\xff\xff\xff\xff\xff\xff\xff'],
];

/** The keys that clients use, and the administrators' split points: at keys, just after them, and at the empty key. */
export interface Keys {
  readonly keys: readonly string[];
  readonly bounds: readonly string[];
}

export const drawKeys = (random: Random, steering: KvSteering = {}): Keys => {
  const keys = steering.keys ?? random.pick(keySets);
  const few = keys.length > 20 ? keys.filter((_, i) => i % 7 === 0) : keys;
  const bounds = random.chance(0.7) ? [...few, ...few.map((key) => `${key}\x00`)] : few;
  return { keys, bounds: [...new Set(['', ...bounds])].filter((b) => b.length <= 8).sort() };
};

/** Edge cases of number parsing. */
const oddValues = ['', 'x', '-', '-0', '01', '-19', '1.5', '1:', '9007199254740991', '9007199254740992'];

/** Usually a digit. Some values have the maximum length, and a few exceed it. */
const drawValue = (random: Random, valueBytesMax: number, mayBeTooLong: boolean): Uint8Array => {
  if (mayBeTooLong && random.chance(0.01)) return Buffer.alloc(valueBytesMax + 1, 'x');
  if (random.chance(0.2)) return Buffer.from(random.pick([...oddValues, '7'.repeat(valueBytesMax)]));
  return Buffer.from(String(random.int(0, 9)));
};

/** The TTLs that commands use. The shortest expires immediately, and the longest outlasts the run. */
const ttlsMs = [0, 1, 10, 60, 400, 60_000];

const summands = [
  { by: bytesOfKey('12'), kind: 'integer' },
  { by: bytesOfKey('-0.5'), kind: 'decimal' },
] as const;

/** A transaction that sets two keys, with up to two random expectations. */
const together = (
  random: Random,
  keys: readonly string[],
  [key, value]: readonly [Uint8Array, Uint8Array],
): Command => {
  const other = bytesOfKey(random.pick(keys));
  const expected = random
    .pick([[], [other], [other, key]])
    .map((one) => ({ key: one, value: random.chance(0.5) ? null : drawValue(random, 8, true) }));
  const set = (one: Uint8Array) => ({ tag: 'set', key: one, value, when: 'always' }) as const;
  return { tag: 'together', key, expected, commands: [set(key), set(other)] };
};

/** Picks the kind of the next command, as a case number of the `switch` in `commandsOn`. */
const drawCase = (random: Random, workload: KvSteering['workload']): number => {
  if (workload === 'gets and sets') return random.pick([0, 8]);
  return workload === 'valid writes' ? random.int(4, 11) : random.int(0, 17);
};

/** Extends the command generator `next` with scans, and with every option of the single-key commands. */
export const withAnyCommand =
  (next: (random: Random) => Command, keys: readonly string[]) =>
  (random: Random): Command => {
    if (random.chance(0.7)) return next(random);
    const key = bytesOfKey(random.pick(keys));
    return random.chance(0.15) ? { tag: 'keys', key, count: random.pick([1, 3, 1000]) } : drawKeyCommand(random, key);
  };

/** Extends `next` with transactions that exceed the budget of a request. */
export const withCostlyCommands =
  (next: (random: Random) => Command, { valueBytesMax }: Parameters) =>
  (random: Random): Command =>
    random.chance(0.02)
      ? { tag: 'together', key: costlyKey, expected: [], commands: costlyCommands(valueBytesMax) }
      : next(random);

/** A source of commands on the keys. */
export const commandsOn = (
  keys: readonly string[],
  { valueBytesMax, keyBytesMax }: Parameters,
  { workload }: KvSteering = {},
) => {
  const mayBeTooLong = workload !== 'valid writes';
  const tooLong = 'x'.repeat(keyBytesMax + 1);
  return (random: Random): Command => {
    const key = bytesOfKey(mayBeTooLong && random.chance(0.01) ? tooLong : random.pick(keys));
    const value = drawValue(random, valueBytesMax, mayBeTooLong);
    const ttlMs = random.pick(ttlsMs);
    switch (drawCase(random, workload)) {
      case 0:
      case 1:
      case 2:
        return { tag: 'get', key };
      case 3:
        return { tag: 'length', key };
      case 4:
        return { tag: 'delete', key };
      case 5:
        return {
          tag: 'compareAndSet',
          key,
          old: random.chance(0.5) ? null : drawValue(random, 8, mayBeTooLong),
          value,
        };
      case 6:
        return { tag: 'append', key, value };
      case 7:
        return { tag: 'set', key, value, when: random.pick(['absent', 'present']) };
      case 8:
      case 9:
        return { tag: 'set', key, value, when: 'always' };
      case 10:
        return { tag: 'setWithTtl', key, value, when: random.pick(['always', 'absent']), ttlMs };
      case 11:
        return { tag: 'setWithTtl', key, value, when: 'present', ttlMs: null };
      case 12:
        return { tag: 'ttl', key };
      case 13: {
        const when = random.pick(['always', 'endless', 'ending', 'longer', 'shorter'] as const);
        return { tag: 'expire', key, ttlMs: random.chance(0.3) ? null : ttlMs, when };
      }
      case 14:
        return random.chance(0.5)
          ? { tag: 'add', key, ...random.pick(summands) }
          : { tag: 'overwrite', key, at: random.int(0, 3), value };
      case 15:
        return together(random, keys, [key, value]);
      default:
        return { tag: 'increment', key, by: random.pick([1, 1, -1, 10]) };
    }
  };
};
