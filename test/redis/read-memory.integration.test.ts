/** What a command has read counts against the gateway's memory limit before the command is answered. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { connectionLimits } from '../../src/redis/connection.js';
import type { RespStore, StoreSession } from '../../src/redis/store.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { Cursors, KvRespSession } from '../../systems/ironkv/client/resp-session.js';
import { Runs } from '../../systems/ironkv/client/runs.js';
import type { Command, Outcome } from '../../systems/ironkv/shared/commands.js';
import { listen } from './kv-gateway.js';
import { command, RawClient } from './raw-client.js';

const mebibyte = 1 << 20;
const large = new Uint8Array(mebibyte);

/** Four values and four pages of keys, of 1 MiB each. The key `last` and the fifth page wait for `finish`. */
const stallingStore = () => {
  const stalled: (() => void)[] = [];
  let isStalling = true;
  const outcomeOf = (asked: Command): Outcome => {
    if (asked.tag === 'get') return { tag: 'value', value: large };
    if (asked.tag === 'ttl') return { tag: 'ttl', present: true, endsInMs: null };
    if (asked.tag !== 'keys') return { tag: 'done', done: true };
    const page = asked.key[0] ?? 0;
    const keys = Array.from({ length: 256 }, (_, i) => Buffer.from(`${page}.${i}`.padEnd(4096)));
    return { tag: 'keys', keys, next: page < 4 ? Uint8Array.of(page + 1) : null };
  };
  const request = (asked: Command, settled: (settlement: Settlement) => void): void => {
    const settle = (): void => settled({ tag: 'outcome', outcome: outcomeOf(asked) });
    if (isStalling && ['last', '\x04'].includes(Buffer.from(asked.key).toString())) stalled.push(settle);
    else setImmediate(settle);
  };
  const parts = { cursors: new Cursors(), valueBytesMax: mebibyte, countKeys: async () => 0 };
  const store: RespStore = {
    keyBytesMax: 4096,
    valueBytesMax: mebibyte,
    apart: true,
    session: (onHeldBytes): StoreSession => {
      const runs = new Runs({ request, close: () => undefined }, { owns: () => false, valueAt: () => undefined });
      return new KvRespSession(runs, parts, onHeldBytes);
    },
    sizeOf: () => 0,
    close: async () => undefined,
  };
  const finish = (): void => {
    isStalling = false;
    for (const settle of stalled) settle();
  };
  return { store, finish };
};

const start = async (allHeldBytesMax: number) => {
  const { store, finish } = stallingStore();
  const gateway = await listen(store, { ...connectionLimits, allHeldBytesMax });
  const [raw, other] = [new RawClient(gateway.port), new RawClient(gateway.port)];
  onTestFinished(async () => {
    raw.socket.destroy();
    other.socket.destroy();
    await gateway.close();
  });
  return { gateway, raw, other, finish };
};

const keys = ['a', 'b', 'c', 'd', 'last'];
const transaction = (each: (key: string) => string): string =>
  command('MULTI') + keys.map(each).join('') + command('EXEC');

describe.each([
  ['WATCH without key versions', command('WATCH', ...keys) + command('UNWATCH')],
  ['EXEC on IronKV', transaction((key) => command('STRLEN', key))],
  ['EXEC with commands that depend on values', transaction((key) => command('RENAME', key, key))],
  ['KEYS', command('KEYS', '*')],
])('what %s has read', (_, sent) => {
  it('is counted until the command is answered', async () => {
    const { gateway, raw, finish } = await start(64 * mebibyte);
    raw.socket.write(sent + command('ECHO', 'done'));
    await expect.poll(() => gateway.heldBytes, { timeout: 60_000 }).toBeGreaterThan(4 * mebibyte);
    finish();
    await expect.poll(() => gateway.heldBytes, { timeout: 60_000 }).toBeLessThan(mebibyte);
    raw.socket.end();
    expect((await raw.rest()).slice(-6)).toBe('done\r\n');
  });

  it('closes its connection if it exceeds the limit, and no other', async () => {
    const { gateway, raw, other } = await start(3 * mebibyte);
    raw.socket.write(sent);
    await raw.rest();
    await other.says(command('PING'), '+PONG\r\n');
    expect(gateway.heldBytes).toBeLessThan(mebibyte);
  });
});
