/**
 * `{ ...a, more }` has the engine make hidden classes anew each time; on the way of a request that once took two thirds
 * of a gateway's time. The engine's log counts them, which no load on the machine changes.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { campaignOnly, sized } from '../campaign-size.js';

const rounds = 400;

it.each(['ironrsm', ...campaignOnly('ironkv')])(
  'durable nodes of %s make no hidden classes for each command',
  async (system) => {
    const folder = mkdtempSync(join(tmpdir(), 'ironkeel-classes-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const cluster = await ProcessCluster.start({
      ...{ name: 'classes', system, nodes: sized(1, 3), check: 'inline', resp: true, durable: true, keys: true },
      ...(system === 'ironrsm' && { application: 'kv' }),
      execArgv: ['--log-maps', '--no-log-maps-details', '--no-logfile-per-isolate', `--logfile=${folder}/%p.log`],
    });
    const redis = new Redis(cluster.nodes.at(-1)?.respPort ?? 0, '127.0.0.1');
    onTestFinished(async () => {
      redis.disconnect();
      await cluster.stop();
    });
    /** By the field that led to it, each class that the nodes made by now, and by node. */
    const madeAfterLoad = async (): Promise<readonly string[][]> => {
      for (let i = 0; i < rounds; i++) {
        const written = [redis.set('a', i), redis.set('b', Buffer.alloc(9000), 'EX', 600), redis.incr('c')];
        await Promise.all([...written, redis.append('a', 'x'), redis.del('b')]);
        await redis.get('a');
      }
      const fieldsIn = (log: string) => [...log.matchAll(/^map,(?:Transition|ReplaceDescriptors),.*,(.*)$/gm)];
      return readdirSync(folder).map((name) =>
        fieldsIn(readFileSync(join(folder, name), 'latin1')).map((m) => m[1] ?? ''),
      );
    };
    const before = await madeAfterLoad();
    expect(before.flat().length).toBeGreaterThan(rounds);
    const counts = new Map<string, number>();
    for (const [node, fields] of (await madeAfterLoad()).entries())
      for (const field of fields.slice(before[node]?.length)) counts.set(field, (counts.get(field) ?? 0) + 1);
    expect([...counts].filter(([, count]) => count >= rounds)).toEqual([]);
  },
);
