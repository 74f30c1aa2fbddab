/** Redis's commands on named keys. Apart from the hash, they share no code with the gateway or the stores. */
import { xxh3 } from '../../../redis/xxh3.js';
import type { Words } from '../wire.js';
import { between, type Expected, integerOf, refuse } from './expected.js';
import { floatSum } from './floats.js';
import { payloadOf, valueIn } from './payloads.js';
import type { Commands, Context, Modeled } from './state.js';

const timeUnits = ['ex', 'px', 'exat', 'pxat'];

const fits = (n: bigint): boolean => BigInt.asIntN(64, n) === n;

const dateOf = (c: Context, unit: string, text: string, command: string): number => {
  const ms = integerOf(text) * (unit.startsWith('ex') ? 1000n : 1n);
  const date = unit.endsWith('at') ? ms : ms + BigInt(c.nowMs);
  const isValid = fits(ms) && fits(date) && (ms > 0n || command.includes('expire'));
  return isValid ? Number(date) : refuse(`invalid expire time in '${command}' command`);
};

const comparisons = ['ifeq', 'ifne', 'ifdeq', 'ifdne'];

const digestOf = (value: string): string => xxh3(Buffer.from(value, 'latin1')).toString(16).padStart(16, '0');

const compares = (value: string | undefined, comparison: string, operand: string): boolean => {
  if (value === undefined) return comparison.endsWith('ne');
  if (!comparison.startsWith('ifd')) return (value === operand) === (comparison === 'ifeq');
  if (operand.length !== 16) refuse('must be exactly 16 hexadecimal characters');
  return (digestOf(value) === operand.toLowerCase()) === (comparison === 'ifdeq');
};

interface Options {
  readonly given: Set<string>;
  readonly unit: string | undefined;
  readonly time: string;
  readonly operand: string;
}

const optionsOf = (words: string[], flags: Words): Options => {
  const given = new Set<string>();
  let time = '';
  let operand = '';
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    given.add(word.toLowerCase());
    if (timeUnits.includes(word.toLowerCase())) time = words.shift() ?? refuse();
    else if (!flags.includes(word.toLowerCase())) refuse();
    else if (comparisons.includes(word.toLowerCase())) {
      if (['nx', 'xx', ...comparisons].filter((option) => given.has(option)).length > 1) refuse();
      operand = words.shift() ?? refuse();
    }
  }
  const expiries = [...timeUnits, 'keepttl', 'persist'].filter((option) => given.has(option));
  if (expiries.length > 1 || (given.has('nx') && given.has('xx'))) refuse();
  return { given, unit: timeUnits.find((unit) => given.has(unit)), time, operand };
};

const set: Modeled[1] = (c, key, value, ...options) => {
  const { given, unit, time, operand } = optionsOf(options, ['nx', 'xx', 'get', 'keepttl', ...comparisons]);
  const endsAtMs = unit ? dateOf(c, unit, time, 'set') : given.has('keepttl') ? c.endOf(key) : Infinity;
  const old = c.get(key);
  const holds = comparisons.every((comparison) => !given.has(comparison) || compares(old, comparison, operand));
  const isStored = holds && !given.has(old === undefined ? 'xx' : 'nx');
  if (isStored) c.put(key, value, endsAtMs);
  if (given.has('get')) return c.bulk(old);
  return isStored ? '+OK' : c.bulk(undefined);
};

const setex = (unit: string, command: string): Modeled => [
  4,
  (c, key, time, value) => {
    c.put(key, value, dateOf(c, unit, time, command));
    return '+OK';
  },
];

const persist: Modeled[1] = (c, key) => {
  if (c.endOf(key) === Infinity) return ':0';
  c.put(key, c.get(key) ?? '');
  return ':1';
};

const getex: Modeled[1] = (c, key, ...options) => {
  const { given, unit, time } = optionsOf(options, ['persist']);
  const value = c.get(key);
  if (value !== undefined && unit) c.put(key, value, dateOf(c, unit, time, 'getex'));
  if (given.has('persist')) persist(c, key);
  return c.bulk(value);
};

const getdel: Modeled[1] = (c, key) => {
  const value = c.get(key);
  c.remove(key);
  return c.bulk(value);
};

const delex: Modeled[1] = (c, key, ...condition) => {
  const [comparison, operand = ''] = condition;
  if (condition.length !== 0 && condition.length !== 2) refuse("wrong number of arguments for 'delex' command");
  if (!c.has(key)) return ':0';
  if (comparison !== undefined) {
    if (!comparisons.includes(comparison.toLowerCase())) refuse('Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');
    if (!compares(c.get(key), comparison.toLowerCase(), operand)) return ':0';
  }
  c.remove(key);
  return ':1';
};

const overwrite = (c: Context, key: string, at: number, piece: string): Expected => {
  if (at + piece.length > 2 ** 29) refuse('string exceeds maximum allowed size (proto-max-bulk-len)');
  if (at + piece.length > c.setting.valueBytesMax) refuse('VALUE_TOO_LARGE: string exceeds maximum allowed size');
  const old = (c.get(key) ?? '').padEnd(at, '\0');
  c.put(key, old.slice(0, at) + piece + old.slice(at + piece.length), c.endOf(key));
  return strlen(c, key);
};

const strlen: Modeled[1] = (c, key) => `:${c.get(key)?.length ?? 0}`;

const setrange: Modeled[1] = (c, key, offset, piece) => {
  if (integerOf(offset) < 0n) refuse('offset is out of range');
  return piece === '' ? strlen(c, key) : overwrite(c, key, Number(offset), piece);
};

const getrange: Modeled[1] = (c, key, first, last) => {
  const [from, to, value] = [integerOf(first), integerOf(last), c.get(key) ?? ''];
  if (to < from && from < 0n) return '$';
  const place = (index: bigint): number => (index < 0n ? Math.max(0, value.length + Number(index)) : Number(index));
  return `$${value.slice(place(from), place(to) + 1)}`;
};

const add = (c: Context, key: string, by: bigint): Expected => {
  if (!fits(by)) refuse('decrement would overflow');
  const sum = integerOf(c.get(key) ?? '0') + by;
  if (!fits(sum)) refuse('increment or decrement would overflow');
  c.put(key, String(sum), c.endOf(key));
  return `:${sum}`;
};

const incrbyfloat: Modeled[1] = (c, key, by) => {
  const sum = floatSum(c.get(key) ?? '0', by);
  c.put(key, sum, c.endOf(key));
  return `$${sum}`;
};

const expire = (unit: string, command: string): Modeled => [
  -3,
  (c, key, time, ...options) => {
    for (const option of options) if (!/^(nx|xx|gt|lt)$/i.test(option)) refuse(`Unsupported option ${option}`);
    const [nx, xx, gt, lt] = ['nx', 'xx', 'gt', 'lt'].map((flag) => options.some((one) => one.toLowerCase() === flag));
    if (nx && (xx || gt || lt)) refuse('NX and XX, GT or LT options at the same time are not compatible');
    if (gt && lt) refuse('GT and LT options at the same time are not compatible');
    const [wanted, current, value] = [dateOf(c, unit, time, command), c.endOf(key), c.get(key)];
    if (value === undefined || (current === Infinity ? xx : nx)) return ':0';
    const isUndecided = Math.abs(wanted - current) < c.setting.slackMs;
    if ((gt || lt) && (isUndecided ? c.choose() : Math.sign(wanted - current) !== (gt ? 1 : -1))) return ':0';
    c.put(key, value, wanted);
    return ':1';
  },
];

const ttl = (unitMs: number, isDate: boolean): Modeled => [
  2,
  (c, key) => {
    if (c.endOf(key) === Infinity) return c.has(key) ? ':-1' : ':-2';
    const shown = (dateMs: number): number => Math.floor((dateMs - (isDate ? 0 : c.nowMs)) / unitMs + 0.5);
    const { slackMs } = c.setting;
    return between(shown(Math.max(c.nowMs, c.endOf(key) - slackMs)), shown(c.endOf(key) + slackMs));
  },
];

const mset = (command: 'mset' | 'msetnx'): Modeled => [
  -3,
  (c, ...pairs) => {
    if (pairs.length % 2 === 1) refuse(`wrong number of arguments for '${command}' command`);
    const keys = pairs.filter((_, i) => i % 2 === 0);
    if (command === 'msetnx' && keys.some((key) => c.has(key))) return ':0';
    for (const [i, key] of keys.entries()) c.put(key, pairs[2 * i + 1] ?? '');
    return command === 'mset' ? '+OK' : ':1';
  },
];

const rename = (replaces: boolean): Modeled => [
  3,
  (c, from, to) => {
    const value = c.get(from) ?? refuse('no such key');
    if (!replaces && c.has(to)) return ':0';
    if (from === to) return '+OK';
    c.put(to, value, c.endOf(from));
    c.remove(from);
    return replaces ? '+OK' : ':1';
  },
];

const copy: Modeled[1] = (c, from, to, ...options) => {
  let replaces = false;
  for (let word = options.shift(); word !== undefined; word = options.shift()) {
    if (word.toLowerCase() === 'replace') replaces = true;
    else if (word.toLowerCase() !== 'db') refuse();
    else if (integerOf(options.shift() ?? refuse()) !== 0n) refuse('DB index is out of range');
  }
  if (from === to) refuse('source and destination objects are the same');
  const value = c.get(from);
  if (value === undefined || (c.has(to) && !replaces)) return ':0';
  c.put(to, value, c.endOf(from));
  return ':1';
};

const restore: Modeled[1] = (c, key, time, payload, ...options) => {
  const given = options.map((option) => option.toLowerCase());
  if (given.some((option) => option !== 'replace' && option !== 'absttl')) refuse();
  if (!given.includes('replace') && c.has(key)) refuse('Target key name already exists.', 'BUSYKEY');
  if (integerOf(time) < 0n) refuse('Invalid TTL value, must be >= 0');
  const endsAtMs = time === '0' ? Infinity : dateOf(c, given.includes('absttl') ? 'pxat' : 'px', time, 'restore');
  const value = valueIn(payload);
  if (endsAtMs <= c.nowMs) c.remove(key);
  else c.put(key, value, endsAtMs);
  return '+OK';
};

const exists: Modeled = [-2, (c, ...keys) => `:${keys.filter((key) => c.has(key)).length}`];
const del: Modeled = [-2, (c, ...keys) => `:${keys.filter((key) => c.remove(key)).length}`];

/** The commands that a read-only script may call. */
export const keyReads: Commands = {
  get: [2, (c, key) => c.bulk(c.get(key))],
  mget: [-2, (c, ...keys) => ['*', ...keys.map((key) => c.bulk(c.get(key)))]],
  dump: [2, (c, key) => c.bulk(c.has(key) ? payloadOf(c.get(key) ?? '') : undefined)],
  digest: [2, (c, key) => c.bulk(c.has(key) ? digestOf(c.get(key) ?? '') : undefined)],
  strlen: [2, strlen],
  getrange: [4, getrange],
  substr: [4, getrange],
  type: [2, (c, key) => (c.has(key) ? '+string' : '+none')],
  exists,
  touch: exists,
  ttl: ttl(1000, false),
  pttl: ttl(1, false),
  expiretime: ttl(1000, true),
  pexpiretime: ttl(1, true),
};

/** All commands on named keys. */
export const keyModels: Commands = {
  ...keyReads,
  set: [-3, set],
  setnx: [3, (c, key, value) => (set(c, key, value, 'nx') === '+OK' ? ':1' : ':0')],
  setex: setex('ex', 'setex'),
  psetex: setex('px', 'psetex'),
  getset: [3, (c, key, value) => set(c, key, value, 'get')],
  getdel: [2, getdel],
  delex: [-2, delex],
  getex: [-2, getex],
  append: [3, (c, key, piece) => overwrite(c, key, c.get(key)?.length ?? 0, piece)],
  setrange: [4, setrange],
  incr: [2, (c, key) => add(c, key, 1n)],
  decr: [2, (c, key) => add(c, key, -1n)],
  incrby: [3, (c, key, by) => add(c, key, integerOf(by))],
  decrby: [3, (c, key, by) => add(c, key, -integerOf(by))],
  incrbyfloat: [3, incrbyfloat],
  expire: expire('ex', 'expire'),
  pexpire: expire('px', 'pexpire'),
  expireat: expire('exat', 'expireat'),
  pexpireat: expire('pxat', 'pexpireat'),
  persist: [2, persist],
  del,
  unlink: del,
  mset: mset('mset'),
  msetnx: mset('msetnx'),
  rename: rename(true),
  renamenx: rename(false),
  copy: [-3, copy],
  restore: [-4, restore],
  'restore-asking': [-4, restore],
};
