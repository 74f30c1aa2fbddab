/** The flags, ACL categories and key flags with which Redis describes each command. Only COMMAND uses them. */

/** What clients and proxies read to classify a command. */
export interface Traits {
  readonly flags: readonly string[];
  readonly categories: readonly string[];
  /** The flags of each key specification. Two specifications describe a source and a destination. */
  readonly keyFlags: readonly (readonly string[])[];
}

const whileLoading = 'noscript loading stale';
const scripting = 'noscript stale skip_monitor no_mandatory_keys movablekeys';

/** Names, flags, the categories that do not follow from the flags, and key flags. */
const rows: readonly (readonly [string, string, string, ...string[]])[] = [
  ['get mget digest', 'readonly fast', 'string', 'RO access'],
  ['strlen', 'readonly fast', 'string', 'RO'],
  ['getrange substr', 'readonly', 'string', 'RO access'],
  ['set', 'write denyoom', 'string', 'RW access update variable_flags'],
  ['setnx', 'write denyoom fast', 'string', 'OW insert'],
  ['setex psetex mset', 'write denyoom', 'string', 'OW update'],
  ['msetnx', 'write denyoom', 'string', 'OW insert'],
  ['getset incr decr incrby decrby incrbyfloat', 'write denyoom fast', 'string', 'RW access update'],
  ['getdel', 'write fast', 'string', 'RW access delete'],
  ['getex', 'write fast', 'string', 'RW access update'],
  ['delex', 'write fast', 'string', 'RW delete variable_flags'],
  ['append', 'write denyoom fast', 'string', 'RW insert'],
  ['setrange', 'write denyoom', 'string', 'RW update'],
  ['expire pexpire expireat pexpireat persist', 'write fast', 'keyspace', 'RW update'],
  ['ttl pttl expiretime pexpiretime', 'readonly fast', 'keyspace', 'RO access'],
  ['type exists touch', 'readonly fast', 'keyspace', 'RO'],
  ['del', 'write', 'keyspace', 'RM delete'],
  ['unlink', 'write fast', 'keyspace', 'RM delete'],
  ['rename', 'write', 'keyspace', 'RW access delete', 'OW update'],
  ['renamenx', 'write fast', 'keyspace', 'RW access delete', 'OW insert'],
  ['copy', 'write denyoom', 'keyspace', 'RO access', 'OW update'],
  ['dump', 'readonly', 'keyspace', 'RO access'],
  ['restore', 'write denyoom', 'keyspace dangerous', 'OW update'],
  ['restore-asking', 'write denyoom asking', 'keyspace dangerous', 'OW update'],
  ['dbsize', 'readonly fast', 'keyspace'],
  ['keys', 'readonly', 'keyspace dangerous'],
  ['scan randomkey', 'readonly', 'keyspace'],
  ['flushall flushdb', 'write', 'keyspace dangerous'],
  ['watch', `${whileLoading} fast allow_busy`, 'transaction', 'RO'],
  ['unwatch multi discard', `${whileLoading} fast allow_busy`, 'transaction'],
  ['exec', `${whileLoading} skip_slowlog`, 'transaction'],
  ['eval evalsha', scripting, 'scripting', 'RW access update'],
  ['eval_ro evalsha_ro', `readonly ${scripting}`, 'scripting', 'RO access'],
  ['subscribe psubscribe', `denyoom pubsub ${whileLoading}`, 'pubsub'],
  ['unsubscribe punsubscribe', `pubsub ${whileLoading}`, 'pubsub'],
  ['ping', 'fast', 'connection'],
  ['echo select readonly readwrite', 'loading stale fast', 'connection'],
  ['auth hello reset quit', `${whileLoading} fast no_auth allow_busy`, 'connection'],
  ['command', 'loading stale', 'connection'],
  ['wait', 'blocking', 'blocking connection'],
  ['info', 'loading stale', 'dangerous'],
  ['role', `${whileLoading} fast`, 'admin dangerous'],
  ['time', 'loading stale fast', ''],
  ['client config cluster script sentinel', '', ''],
];

/** In Redis's order. */
const categoryOrder =
  'keyspace read write string pubsub admin fast slow blocking dangerous connection transaction scripting'.split(' ');

const wordsIn = (text: string): readonly string[] => text.split(' ').filter((word) => word !== '');

const traitsOf = (flags: readonly string[], own: readonly string[], keyFlags: readonly string[]): Traits => {
  const categories = [...own, flags.includes('fast') ? 'fast' : 'slow'];
  if (flags.includes('write')) categories.push('write');
  if (flags.includes('readonly') && !own.includes('scripting')) categories.push('read');
  const sorted = categoryOrder.filter((category) => categories.includes(category));
  return { flags, categories: sorted.map((category) => `@${category}`), keyFlags: keyFlags.map(wordsIn) };
};

/** By the command's name, in lower case. */
export const commandTraits: ReadonlyMap<string, Traits> = new Map(
  rows.flatMap(([names, flags, categories, ...keyFlags]) =>
    wordsIn(names).map((name) => [name, traitsOf(wordsIn(flags), wordsIn(categories), keyFlags)] as const),
  ),
);
