/** Redis and both gateways under `redis-benchmark`. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { redisPrograms } from '../../src/cli/commands/bench/redis-programs.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

const isInstalled = redisPrograms.every((program) => spawnSync(program, ['--version']).error === undefined);

describe.skipIf(!isInstalled)('ironkeel bench compare', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  const counts = [...campaignOnly(1), 4];
  const roundCount = sized(1, 2);

  it.each(['set', ...campaignOnly('get')])('measures %s of all three, and plots them', async (op) => {
    const svg = join(bench.folder, 'plot.svg');
    const short = [
      '--connections',
      counts.join(),
      '--rounds',
      String(roundCount),
      '--seconds',
      '1',
      '--warm-up',
      '1',
    ] as const;
    const flags = ['--op', op, ...short, '--svg', svg, '--profile', bench.folder, '--json'] as const;
    const { code, stdout } = await bench.start('bench', 'compare', ...flags).ended;
    expect(code).toBe(0);
    const { results, violations } = lastJson(stdout) as {
      readonly violations: number;
      readonly results: readonly {
        server: string;
        connections: number;
        requestsPerSecond: number;
        rounds: unknown[];
      }[];
    };
    expect(violations).toBe(0);
    expect(results.map(({ server, connections }) => [server, connections])).toEqual(
      ['Redis', 'IronRSM, 3 replicas', 'IronKV, 1 host'].flatMap((server) => counts.map((count) => [server, count])),
    );
    for (const { requestsPerSecond, rounds } of results) {
      expect(requestsPerSecond).toBeGreaterThan(0);
      expect(rounds).toHaveLength(roundCount);
    }
    expect(readFileSync(svg, 'utf8')).toContain('IronKV, 1 host');
    expect(['ironrsm', 'ironkv'].map((system) => readdirSync(join(bench.folder, system)).length)).toEqual([3, 1]);
  });
});
