/** DUMP and RESTORE, which Redis's MIGRATE sends. The store sees only ordinary reads and writes. */
import { type Args, int64Of, lower, notAnInteger, syntaxError } from '../arguments.js';
import { positiveTtlOf } from '../expiry.js';
import { storing } from '../multi-key-commands.js';
import { answering, isPresent, type Planned, type Planner } from '../plans.js';
import { bulk, errorReply, nil, ok, type Reply } from '../resp-reply.js';
import { decodePayload, decompressedBytes, encodePayload } from './payload.js';

/** DUMP. */
export const planDump: Planner = (args) =>
  answering({ tag: 'get', key: args[0] as Uint8Array }, (outcome) =>
    outcome.tag === 'value' && outcome.value !== null ? bulk(encodePayload(outcome.value)) : nil,
  );

const busyKey = errorReply('BUSYKEY Target key name already exists.');

/** IDLETIME and FREQ guide Redis's eviction. The stores never evict, so both are only validated. */
const optionsOf = (words: Args): Set<string> | Reply => {
  const given = new Set<string>();
  for (let i = 0; i < words.length; i++) {
    const word = lower(words[i]);
    given.add(word);
    if (word === 'replace' || word === 'absttl') continue;
    const isHint = word === 'idletime' || word === 'freq';
    if (!isHint || ++i === words.length || (given.has('idletime') && given.has('freq'))) return syntaxError;
    const hint = int64Of(words[i]);
    if (hint === undefined) return notAnInteger;
    if (word === 'freq' && (hint < 0n || hint > 255n))
      return errorReply('ERR Invalid FREQ value, must be >= 0 and <= 255');
    if (hint < 0n) return errorReply('ERR Invalid IDLETIME value, must be >= 0');
  }
  return given;
};

/** Null for a key that does not expire, and 0 for a date that has passed. */
const ttlMsOf = (arg: Uint8Array, isDate: boolean): number | null | Reply => {
  const time = int64Of(arg);
  if (time !== undefined && time < 0n) return errorReply('ERR Invalid TTL value, must be >= 0');
  return time === 0n ? null : positiveTtlOf(isDate ? 'pxat' : 'px', arg, 'restore');
};

/** RESTORE. */
export const planRestore: Planner = (args) => {
  const [key, time, payload] = args as [Uint8Array, Uint8Array, Uint8Array];
  const options = optionsOf(args.slice(3));
  if ('tag' in options) return options;
  const replaces = options.has('replace');
  // Redis reports an existing key before it looks at the TTL or the payload.
  const unlessBusy = (reply: Reply): Planned =>
    replaces ? reply : answering({ tag: 'length', key }, (outcome) => (isPresent(outcome) ? busyKey : reply));
  const ttlMs = ttlMsOf(time, options.has('absttl'));
  if (ttlMs !== null && typeof ttlMs !== 'number') return unlessBusy(ttlMs);
  const value = decodePayload(payload);
  if ('tag' in value) return unlessBusy(value);
  if (ttlMs === 0) return replaces ? answering({ tag: 'delete', key }, () => ok) : unlessBusy(ok);
  return answering(storing(key, value, ttlMs, replaces), (outcome) =>
    outcome.tag === 'done' && outcome.done ? ok : busyKey,
  );
};

/** See `KeyCommand.extraBytes`. */
export const restoreExtraBytes = (args: Args): number => decompressedBytes(args[2] as Uint8Array);
