/** Reads /proc, so it needs Linux. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { LogClient, wormlog } from '../../systems/wormlog/index.js';
import { Bench } from '../cli/command-line.js';
import { must, startWithRoles } from '../layers/processes.js';

const bench = new Bench();
afterEach(() => bench.clean());

/** V8's heap reaches its working size only in the first million appends. */
const [rounds, appendsPerRound, entryBytes] = [200, 10_000, 200];

const residentMb = (pid: number | undefined): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

const diskMb = (directory: string): number =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0) / 2 ** 20,
    0,
  );

it('keeps memory and disk flat over 2,000,000 appends with trimming', async () => {
  const roles = { a: ['server'], b: ['server', 'sequencer'], c: ['server', 'sequencer'] };
  const { cluster, config } = await startWithRoles(bench, wormlog, roles, {
    segmentLength: 64,
    retryMs: 2000,
    takeoverMs: 10000,
    registerResendMs: 2000,
  });
  const client = must(await LogClient.open(config, { timeoutMs: Infinity }));
  const samples: { readonly memory: number; readonly disk: number }[] = [];
  try {
    for (let round = 0; round < rounds; round++) {
      const writer = async (): Promise<void> => {
        for (let i = 0; i < appendsPerRound / 1000; i++) must(await client.append(new Uint8Array(entryBytes)));
      };
      await Promise.all(Array.from({ length: 1000 }, writer));
      must(await client.trim(must(await client.tail())));
      const { nodes } = cluster;
      samples.push({
        memory: Math.max(...nodes.map(({ pid }) => residentMb(pid))),
        disk: Math.max(...nodes.map((node) => diskMb(cluster.dataDirOf(node) as string))),
      });
    }
  } finally {
    await client.close();
  }
  const peaks = (of: 'memory' | 'disk'): readonly number[] =>
    [0, 1, 2, 3].map((quarter) =>
      Math.round(Math.max(...samples.slice(quarter * 50, quarter * 50 + 50).map((one) => one[of]))),
    );
  console.log('peak MB of a node in each quarter:', { memory: peaks('memory'), disk: peaks('disk') });
  // A node that kept its entries would grow by 200 MB from the first half to the second.
  for (const of of ['memory', 'disk'] as const) {
    const [first = 0, second = 0, ...later] = peaks(of);
    expect(Math.max(...later), of).toBeLessThan(Math.max(first, second) + 30);
  }
}, 600_000);
