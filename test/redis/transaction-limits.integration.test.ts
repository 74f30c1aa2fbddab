/** A few short commands must not make a gateway build what is a thousand times as long. */
import { describe, expect, it } from 'vitest';
import { connectionLimits } from '../../src/redis/connection.js';
import type { Settlement } from '../../systems/ironkv/client/outcome.js';
import { Cursors, KvRespSession } from '../../systems/ironkv/client/resp-session.js';
import { Runs } from '../../systems/ironkv/client/runs.js';
import type { Command } from '../../systems/ironkv/shared/commands.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, openGateway } from './kv-gateway.js';
import { command, type RawClient } from './raw-client.js';

const connected = async (limits = connectionLimits, protocolVersion?: number) => {
  const cluster = await LoopbackCluster.start(1, {}, protocolVersion);
  const gateway = await openGateway(cluster, 0, limits);
  return { gateway, raw: clientForTest(cluster, gateway) };
};

/** Sends MULTI, the commands and EXEC, and reads up to the reply of EXEC. */
const transact = async (raw: RawClient, commands: readonly string[]): Promise<void> =>
  raw.says(command('MULTI') + commands.join('') + command('EXEC'), `+OK\r\n${'+QUEUED\r\n'.repeat(commands.length)}`);

describe('a transaction', () => {
  it('keeps the value of a key once that WATCH names many times before key versions, and still watches it', async () => {
    const { gateway, raw } = await connected(connectionLimits, 1);
    await raw.says(command('SET', 'k', 'v'.repeat(10_000)), '+OK\r\n');
    await raw.says(command('WATCH', ...Array(100).fill('k')), '+OK\r\n');
    expect(gateway.heldBytes).toBeGreaterThan(10_000);
    expect(gateway.heldBytes).toBeLessThan(20_000);
    await raw.says(command('SET', 'k', 'w'), '+OK\r\n');
    await transact(raw, [command('DEL', 'k')]);
    expect(await raw.line()).toBe('*-1');
    expect(gateway.heldBytes).toBe(0);
  });

  it('executes fully, and returns an error in place of each reply that does not fit', async () => {
    const { raw } = await connected({ ...connectionLimits, replyBytesMax: 1000 });
    const value = 'v'.repeat(600);
    await transact(raw, [command('SET', 'k', value), command('GET', 'k'), command('GET', 'k'), command('INCR', 'n')]);
    const lines = [];
    for (let n = 0; n < 6; n++) lines.push(await raw.line());
    const dropped = expect.stringMatching(/^-ERR REPLY_TOO_LARGE: the command was executed/);
    expect(lines).toEqual(['*4', '+OK', '$600', value, dropped, ':1']);
  });

  it('is refused if it has too many commands, even if none uses the store', async () => {
    const { raw } = await connected();
    await transact(raw, Array(65_537).fill(command('PING')));
    expect(await raw.line()).toMatch(/^-ERR the request has more than 65536 operations; nothing was executed/);
  });

  it.each([
    [4, { tag: 'outcomes', outcomes: null }],
    [
      5,
      {
        tag: 'failed',
        error: { known: 'not executed', message: expect.stringContaining('exceed the limits of one request') },
        isNotAtomic: true,
      },
    ],
  ])('lets IronKV compare at most four values of the maximum size: %i', async (count, ending) => {
    const value = new Uint8Array(1 << 24);
    const request = ({ tag }: Command, settled: (settlement: Settlement) => void): void => {
      const outcome =
        tag === 'get' ? ({ tag: 'value', value } as const) : ({ tag: 'ttl', present: true, endsInMs: null } as const);
      setImmediate(() => settled({ tag: 'outcome', outcome }));
    };
    const runs = new Runs({ request, close: () => undefined }, { owns: () => false, valueAt: () => undefined });
    const session = new KvRespSession(runs, {
      cursors: new Cursors(),
      valueBytesMax: value.length,
      countKeys: async () => 0,
    });
    const expected = Array.from({ length: count }, (_, n) => ({ key: Uint8Array.of(n), value: null }));
    expect(await new Promise((resolve) => session.all([], expected, resolve))).toEqual(ending);
  });

  it('is not executed by IronKV if it would read too many versions of a long value', async () => {
    const { raw } = await connected();
    const round = [command('APPEND', 'k', 'x'), command('GET', 'k')];
    await transact(raw, [command('SETRANGE', 'k', '1000000', 'x'), ...Array(70).fill(round).flat()]);
    expect(await raw.line()).toMatch(/^-ERR .* exceed the limits of one request \(64 MiB of values read\)/);
    await raw.says(command('EXISTS', 'k'), ':0\r\n');
  });
});
