/** What a gateway tells of pipelines, whose Gets IronKV guesses from its table, must outlive the node's process. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { campaignOnly, sized } from '../campaign-size.js';
import { Bench, type Running } from '../cli/command-line.js';
import { DurableClusters, end, ironkv } from '../cluster/durable-clusters.js';
import { command, RawClient } from './raw-client.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const keys = Array.from({ length: 8 }, (_, i) => `k${i}`);
const digits = 6;
const sets = (n: number): string => keys.map((key) => command('SET', key, String(n).padStart(digits, '0'))).join('');
const gets = keys.map((key) => command('GET', key)).join('');
const oks = '+OK\r\n'.repeat(keys.length);
const valuesBytes = keys.length * `$${digits}\r\n${'0'.repeat(digits)}\r\n`.length;

/** The number at each key; none where the connection ended. */
const read = async (client: RawClient): Promise<readonly number[]> => {
  client.socket.write(gets);
  const text = await client.read(valuesBytes);
  return text.length < valuesBytes ? [] : [...text.matchAll(/^\d+/gm)].map(([value]) => Number(value));
};

const connectTo = ({ stderr }: Running): RawClient => {
  const client = new RawClient(Number(/"resp":(\d+)/.exec(stderr)?.[1]));
  onTestFinished(() => void client.socket.destroy());
  return client;
};

describe.each([
  { name: 'IronKV', system: ironkv },
  ...campaignOnly({ name: 'IronRSM', system: 'system: ironrsm\napplication: kv\n' }),
])('a durable node of $name that is killed under pipelines', ({ system }) => {
  it('recovers every value that a Get returned and every acknowledged Set', async () => {
    const clusters = new DurableClusters(bench);
    await clusters.add('one', 1, system);
    const flags = ['--config', clusters.configOf('one'), '--node', 'a', '--data-dir', clusters.folderOf('one', 'a')];
    const told = keys.map(() => 0);
    for (let life = 0; life < sized(3, 6); life++) {
      const node = bench.start('serve', ...flags, '--trace-dir', bench.folder, '--resp', '0');
      await node.printed('"event":"ready"');
      const writer = connectTo(node);
      if (life === 0) await writer.says(sets(0), oks);
      await writer.says(command('EXISTS', ...keys), `:${keys.length}\r\n`);
      const found = await read(writer);
      expect(found.map((n, i) => n >= (told[i] as number))).toEqual(keys.map(() => true));

      const last = Math.max(...found) + 50;
      // The end comes at once, and in turns by who hears of the last number first.
      const hear = (numbers: readonly number[], ends: boolean): void => {
        if (ends && Math.max(...numbers) >= last) node.child.kill('SIGKILL');
        for (const [i, n] of numbers.entries()) told[i] = Math.max(told[i] as number, n);
      };
      const reading = Array.from({ length: 3 }, async () => {
        const reader = connectTo(node);
        for (let numbers = await read(reader); numbers.length > 0; numbers = await read(reader))
          hear(numbers, life % 2 === 0);
      });
      for (let n = Math.max(...found) + 1; ; n++) {
        writer.socket.write(sets(n));
        if ((await writer.read(oks.length)) !== oks) break;
        hear(Array(keys.length).fill(n), life % 2 === 1);
      }
      await Promise.all([...reading, end([node], 'SIGKILL')]);
      expect(Math.min(...told)).toBeGreaterThanOrEqual(last - 1);
      expect(node.stderr).not.toContain('violation');
    }
  });
});
