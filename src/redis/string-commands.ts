/** Commands that read or write the value of one key. Each checks its arguments in the order in which Redis does. */
import type { Budget } from '../key-value/budget.js';
import { indexMax, partOf } from '../key-value/byte-range.js';
import type { Command, Outcome, When } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';
import { type Args, int64Min, int64Of, lower, notAnInteger, syntaxError, textOf } from './arguments.js';
import { type Comparison, compared, isComparison } from './comparisons.js';
import { isTimeUnit, positiveTtlOf, type TimeUnit } from './expiry.js';
import { floatBytesMax, floatCharge, type LongDouble, longDoubleSum, parseLongDouble, zero } from './long-double.js';
import { isPart, partialGet } from './partial-reads.js';
import { answering, asking, commandErrors, isPresent, type Plan, type Planner, plainReply } from './plans.js';
import { bulk, errorReply, nil, ok, type Reply } from './resp-reply.js';

/** The options of SET or GETEX. */
interface Options {
  when: When;
  returnsOld: boolean;
  expiry: TimeUnit | 'keepttl' | 'persist' | undefined;
  time: Uint8Array | undefined;
  comparison: Comparison | undefined;
}

/** Options come in any order. Repeating one is allowed, and the last time counts. `undefined`: a syntax error. */
const optionsOf = (args: Args, command: 'set' | 'getex'): Options | undefined => {
  const options: Options = {
    when: 'always',
    returnsOld: false,
    expiry: undefined,
    time: undefined,
    comparison: undefined,
  };
  const isSet = command === 'set';
  for (let i = isSet ? 2 : 1; i < args.length; i++) {
    const word = lower(args[i]);
    if (isSet && word === 'get') options.returnsOld = true;
    else if (isSet && word === 'nx' && options.when !== 'present') options.when = 'absent';
    else if (isSet && word === 'xx' && options.when !== 'absent') options.when = 'present';
    else if (isSet && isComparison(word) && i + 1 < args.length) {
      // Redis refuses NX and XX only before a comparison. After one, both conditions must hold.
      if (options.when !== 'always' || (options.comparison?.kind ?? word) !== word) return undefined;
      options.comparison = { kind: word, operand: args[++i] as Uint8Array };
    } else if (options.expiry !== undefined && options.expiry !== word) return undefined;
    else if (word === (isSet ? 'keepttl' : 'persist')) options.expiry = isSet ? 'keepttl' : 'persist';
    else if (isTimeUnit(word) && i + 1 < args.length) {
      options.expiry = word;
      options.time = args[++i];
    } else return undefined;
  }
  return options;
};

const replyToSet: Plan['reply'] = (outcomes) => {
  const outcome = outcomes[0];
  if (outcome?.tag !== 'done') return plainReply(outcome);
  return outcome.done ? ok : nil;
};

/** SET. */
export const planSet: Planner = (args) => {
  const key = args[0] as Uint8Array;
  const value = args[1] as Uint8Array;
  const options = optionsOf(args, 'set');
  if (options === undefined) return syntaxError;
  const { when, expiry, returnsOld, comparison } = options;
  let command: Command = { tag: 'set', key, value, when };
  if (expiry !== undefined) {
    const ttlMs = isTimeUnit(expiry) ? positiveTtlOf(expiry, options.time, 'set') : null;
    if (ttlMs !== null && typeof ttlMs !== 'number') return ttlMs;
    command = { tag: 'setWithTtl', key, value, when, ttlMs };
  }
  const plan = returnsOld ? asking({ tag: 'get', key }, command) : { commands: [command], reply: replyToSet };
  return comparison === undefined ? plan : compared(key, comparison, plan, returnsOld ? 'old' : nil);
};

/** SETEX and PSETEX. */
export const planSetex =
  (unit: TimeUnit, command: string): Planner =>
  (args) => {
    const [key, time, value] = args as [Uint8Array, Uint8Array, Uint8Array];
    const ttlMs = positiveTtlOf(unit, time, command);
    if (typeof ttlMs !== 'number') return ttlMs;
    return { commands: [{ tag: 'setWithTtl', key, value, when: 'always', ttlMs }], reply: replyToSet };
  };

/** GETEX. */
export const planGetex: Planner = (args) => {
  const key = args[0] as Uint8Array;
  const get: Command = { tag: 'get', key };
  const options = optionsOf(args, 'getex');
  if (options === undefined) return syntaxError;
  if (options.expiry === undefined) return asking(get);
  // PERSIST must not write a key that has no TTL, or it would abort transactions that watch the key.
  if (!isTimeUnit(options.expiry)) return asking(get, { tag: 'expire', key, ttlMs: null, when: 'ending' });
  const ttlMs = positiveTtlOf(options.expiry, options.time, 'getex');
  if (typeof ttlMs === 'number') return asking(get, { tag: 'expire', key, ttlMs, when: 'always' });
  // Redis looks at the time only after it has found the key.
  return answering({ tag: 'length', key }, (outcome) => (isPresent(outcome) ? ttlMs : nil));
};

const adding = (key: Uint8Array | undefined, by: Uint8Array): Plan =>
  asking({ tag: 'add', key: key as Uint8Array, by, kind: 'integer' });

/** INCR and DECR. */
export const planStep = (step: 1 | -1): Planner => {
  const by = new Uint8Array(Buffer.from(String(step)));
  return (args) => adding(args[0], by);
};

/** INCRBY. */
export const planIncrby: Planner = ([key, by]) =>
  int64Of(by) === undefined ? notAnInteger : adding(key, by as Uint8Array);

/** DECRBY. */
export const planDecrby: Planner = ([key, arg]) => {
  const by = int64Of(arg);
  if (by === undefined) return notAnInteger;
  return by === int64Min ? errorReply('ERR decrement would overflow') : adding(key, Buffer.from(String(-by)));
};

const floatOf = (bytes: Uint8Array, budget: Budget): LongDouble | undefined => {
  const text = textOf(bytes.subarray(0, floatBytesMax + 1));
  budget.spend(floatCharge(text));
  return parseLongDouble(text);
};

const replyWithSum = (outcome: Outcome): Reply => (outcome.tag === 'sum' ? bulk(outcome.sum) : plainReply(outcome));

/** INCRBYFLOAT. The store's decimal addition rounds differently, so it may add only integers, whose sum is exact. */
export const planIncrbyfloat: Planner = (args) => {
  const [key, increment] = args as [Uint8Array, Uint8Array];
  return {
    reads: [key],
    valuesOnly: true,
    decide: ([state], budget) => {
      const old = state?.value ? floatOf(state.value, budget) : zero;
      const by = floatOf(increment, budget);
      if (old === undefined || by === undefined) return commandErrors.NOT_A_NUMBER;
      const sum = longDoubleSum(old, by);
      if (sum === undefined) return errorReply('ERR increment would produce NaN or Infinity');
      const value = Buffer.from(sum);
      return answering({ tag: 'setWithTtl', key, value, when: 'always', ttlMs: null }, () => bulk(sum));
    },
    fallback: /^-?\d{1,18}$/.test(textOf(increment))
      ? { command: { tag: 'add', key, by: increment, kind: 'integer' }, reply: replyWithSum }
      : undefined,
  };
};

const boundedIndex = (index: bigint): number => Math.max(-indexMax, Math.min(indexMax, Number(index)));

/** GETRANGE and SUBSTR. */
export const planGetrange: Planner = (args) => {
  const start = int64Of(args[1]);
  const end = int64Of(args[2]);
  if (start === undefined || end === undefined) return notAnInteger;
  const needed = { start: boundedIndex(start), end: boundedIndex(end) };
  return answering(partialGet(args[0] as Uint8Array, needed), (outcome) => {
    if (outcome.tag !== 'value' || outcome.value === null || (start < 0n && end < 0n && start > end)) return bulk('');
    return bulk(compact(isPart(outcome) ? outcome.value : partOf(outcome.value, needed)));
  });
};

/** Redis's own limit on strings. */
const redisStringBytesMax = 512 * 1024 * 1024;

/** SETRANGE. */
export const planSetrange: Planner = (args) => {
  const [key, arg, value] = args as [Uint8Array, Uint8Array, Uint8Array];
  const offset = int64Of(arg);
  if (offset === undefined) return notAnInteger;
  if (offset < 0n) return errorReply('ERR offset is out of range');
  if (value.length === 0) return asking({ tag: 'length', key });
  if (Number(offset) + value.length > redisStringBytesMax)
    return errorReply('ERR string exceeds maximum allowed size (proto-max-bulk-len)');
  return asking({ tag: 'overwrite', key, at: Number(offset), value });
};
