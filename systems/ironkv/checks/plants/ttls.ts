/** Bugs in TTLs and transactions. */
import { defaults, host, hunt, type KvPlant, protocol, specFile } from './places.js';

export const ttlPlants: readonly KvPlant[] = [
  {
    id: 'KV1',
    title: 'a key loses its TTL when it moves, and never expires',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: protocol('handover'), find: 'ttls: ttlsOf(s, texts, now),', replace: 'ttls: [],' },
      { file: host('mover'), find: 'ttls, pairs,', replace: 'ttls: [], pairs,' },
    ],
    hunt: defaults,
  },
  {
    id: 'KV2',
    title: "a key that moves keeps an expiry time from its old host's clock",
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIN'],
    patches: [
      { file: protocol('pieces'), find: 'leftMs: Math.max(0, endsAtMs - now)', replace: 'leftMs: endsAtMs' },
      {
        file: host('mover'),
        find: 'leftMs === null ? [] : [{ pair, leftMs }]',
        replace: 'leftMs === null ? [] : [{ pair, leftMs: ending.ends.get(text) }]',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KV3',
    title: 'only half of an atomic group of commands is executed',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('owned-keys'),
        find: 'writeAll(ordered,',
        replace: 'writeAll(ordered.slice(1),',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KV4',
    title: 'an atomic group is executed although its precondition fails, and is reported as not executed',
    seenIn: 'folklore',
    planted: 'spec, protocol and host',
    checks: ['LIN'],
    patches: [
      {
        file: specFile,
        find: '? [...named, ...writes] : named',
        replace: '? [...named, ...writes] : [...named, ...writes]',
      },
      {
        file: protocol('contents'),
        find: "return withoutEffect(s, command, timeMs, { tag: 'done', done });",
        replace: "return { ...onKeys(s, commands, timeMs, new Budget()), outcome: { tag: 'done', done } };",
      },
      {
        file: host('owned-keys'),
        find: 'if (!done)',
        replace: 'if (!done) this.#executor.writeAll(commands, new Budget()); if (!done)',
      },
    ],
    hunt,
  },
  {
    id: 'KV5',
    title: "a move sends a key's TTL in seconds, which the recipient reads as milliseconds",
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('pieces'),
        find: 'Math.max(0, endsAtMs - now)',
        replace: 'Math.ceil(Math.max(0, endsAtMs - now) / 1000)',
      },
      { file: host('mover'), find: '[{ pair, leftMs }]', replace: '[{ pair, leftMs: Math.ceil(leftMs / 1000) }]' },
    ],
    hunt: { ...defaults, monitored: true },
  },
  {
    id: 'KV6',
    title: 'a transaction that is refused with KEYS_APART deletes its first key',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      {
        file: protocol('contents'),
        find: "return { state: s, contents: s, outcome: { tag: 'failed', error: 'KEYS_APART' } };",
        replace:
          "return { ...onKey(s, { tag: 'delete', key: command.key }, timeMs), outcome: { tag: 'failed', error: 'KEYS_APART' } };",
      },
      {
        file: host('owned-keys'),
        find: "return { tag: 'failed', error: 'KEYS_APART' };",
        replace: "return ttls.remove(textOfKey(command.key)), { tag: 'failed', error: 'KEYS_APART' };",
      },
    ],
    hunt: { ...defaults, monitored: true },
  },
  {
    id: 'KV7',
    title: 'a transaction is not charged for the values that it creates, so a short one can exhaust the memory',
    seenIn: 'Ironkeel 0.7.0',
    planted: 'the charges, which spec, protocol and host share',
    checks: ['LIN'],
    patches: [{ file: 'src/key-value/budget.js', find: 'return this.spend(run.roomBytes);', replace: 'return true;' }],
    hunt: { ...hunt, systemOptions: { costly: true } },
  },
];
