/** Commands and options that set or read a TTL. The store only knows relative TTLs in milliseconds. */

import { type TtlWhen, ttlMsMax } from '../key-value/commands.js';
import { eventLoop } from '../network/event-loop.js';
import { type Args, int64Max, int64Min, int64Of, lower, notAnInteger, quoted } from './arguments.js';
import { answering, asking, type Planner } from './plans.js';
import { errorReply, integer, type Reply } from './resp-reply.js';

/** Seconds or milliseconds, from now or since 1970. */
export type TimeUnit = 'ex' | 'px' | 'exat' | 'pxat';

/** Whether an option of SET or GETEX is followed by a time. */
export const isTimeUnit = (word: string): word is TimeUnit =>
  word === 'ex' || word === 'px' || word === 'exat' || word === 'pxat';

const invalidTime = (command: string): Reply => errorReply(`ERR invalid expire time in '${command}' command`);

/** The TTL for a time: 0 if it has passed, and at most `ttlMsMax`. An error if its date overflows 64 bits. */
const ttlOf = (unit: TimeUnit, time: bigint, command: string): number | Reply => {
  const ms = unit === 'ex' || unit === 'exat' ? time * 1000n : time;
  // The store has a clock of its own, so a date is converted with the clock of this machine.
  const nowMs = BigInt(eventLoop.dateMs());
  const dateMs = unit === 'ex' || unit === 'px' ? nowMs + ms : ms;
  if (ms < int64Min || dateMs > int64Max) return invalidTime(command);
  return Math.max(0, Math.min(Number(dateMs - nowMs), ttlMsMax));
};

/** The TTL in milliseconds that SET, SETEX or GETEX gives to a key. Unlike EXPIRE, they require a positive number. */
export const positiveTtlOf = (unit: TimeUnit, arg: Uint8Array | undefined, command: string): number | Reply => {
  const time = int64Of(arg);
  if (time === undefined) return notAnInteger;
  return time <= 0n ? invalidTime(command) : ttlOf(unit, time, command);
};

/** The store has no condition for XX together with LT. */
type ExpireCondition = TtlWhen | 'ending and shorter';

const conditionOf = (options: Args): ExpireCondition | Reply => {
  const given = new Set<string>();
  for (const option of options) {
    const word = lower(option);
    if (!['nx', 'xx', 'gt', 'lt'].includes(word)) return errorReply(`ERR Unsupported option ${quoted(option)}`);
    given.add(word);
  }
  if (given.has('nx'))
    return given.size === 1
      ? 'endless'
      : errorReply('ERR NX and XX, GT or LT options at the same time are not compatible');
  // XX adds nothing to GT, because no TTL is longer than that of a key that never expires.
  if (given.has('gt'))
    return given.has('lt') ? errorReply('ERR GT and LT options at the same time are not compatible') : 'longer';
  if (given.has('lt')) return given.has('xx') ? 'ending and shorter' : 'shorter';
  return given.has('xx') ? 'ending' : 'always';
};

/** EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT. A time in the past deletes the key. */
export const planExpire =
  (unit: TimeUnit, command: string): Planner =>
  (args) => {
    const when = conditionOf(args.slice(2));
    if (typeof when !== 'string') return when;
    const time = int64Of(args[1]);
    const ttlMs = time === undefined ? notAnInteger : ttlOf(unit, time, command);
    if (typeof ttlMs !== 'number') return ttlMs;
    const key = args[0] as Uint8Array;
    if (when !== 'ending and shorter') return asking({ tag: 'expire', key, ttlMs, when });
    return {
      reads: [key],
      decide: ([state]) =>
        state?.ttlMs === null ? integer(0) : asking({ tag: 'expire', key, ttlMs, when: 'shorter' }),
    };
  };

/** TTL and PTTL, or with the origin `epoch` EXPIRETIME and PEXPIRETIME. */
export const planTtl =
  (unitMs: 1 | 1000, origin: 'now' | 'epoch'): Planner =>
  (args) =>
    answering({ tag: 'ttl', key: args[0] as Uint8Array }, (outcome) => {
      if (outcome.tag !== 'ttl' || !outcome.present) return integer(-2);
      if (outcome.endsInMs === null) return integer(-1);
      return integer(Math.round(((origin === 'epoch' ? eventLoop.dateMs() : 0) + outcome.endsInMs) / unitMs));
    });
