/** Generates every single-key command of the stores, with every option and with operands at their bounds. */
import type { Command } from '../../key-value/commands.js';
import type { Random } from '../../platform/random.js';

const integers = ['1', '-7', '9007199254740991', '9223372036854775807', '-9223372036854775808', '01', ''];
const decimals = ['0.1', '-1.5', '1e2', '1e-18', '9e39', '1e40', 'x'];

/** A short value. */
export const drawValue = (random: Random): Uint8Array =>
  Buffer.from(random.chance(0.5) ? String(random.int(0, 3)) : random.pick([...integers, ...decimals]));

/** Any command on `key`. */
export const drawKeyCommand = (random: Random, key: Uint8Array): Command => {
  const value = drawValue(random);
  const when = random.pick(['always', 'absent', 'present'] as const);
  const ttlWhen = random.pick(['always', 'endless', 'ending', 'longer', 'shorter'] as const);
  const ttlMs = random.pick([null, 0, 1, 50, 50, 60_000]);
  const kind = random.pick(['integer', 'decimal'] as const);
  return random.pick<Command>([
    ...(['get', 'length', 'ttl', 'delete'] as const).map((tag) => ({ tag, key })),
    { tag: 'set', key, value, when },
    { tag: 'setWithTtl', key, value, when, ttlMs },
    { tag: 'compareAndSet', key, old: random.pick([null, drawValue(random)]), value },
    { tag: 'increment', key, by: random.pick([0, 1, -1, Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER]) },
    { tag: 'append', key, value },
    { tag: 'add', key, by: Buffer.from(random.pick(kind === 'integer' ? integers : decimals)), kind },
    { tag: 'overwrite', key, at: random.pick([0, 1, 5, 2 ** 32]), value },
    { tag: 'expire', key, ttlMs, when: ttlWhen },
  ]);
};
