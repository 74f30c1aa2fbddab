/** A disk that fails under a running node: strace has the kernel say so. */
import { spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CounterClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { Bench, logLines } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const hasStrace = spawnSync('strace', ['-e', 'trace=none', 'true']).status === 0;

it.skipIf(!hasStrace)('stops its node, which has acknowledged only durable writes (strace)', async () => {
  const config = await bench.cluster(1, 'system: ironrsm\napplication: counter\n');
  const serve = ['serve', '--config', config, '--node', 'a', '--data-dir', `${bench.folder}/a`];
  const failing = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:error=EIO:when=12+'];
  const under = ['strace', '-f', '-qq', '-o', '/dev/null', ...failing];
  const node = bench.startWith({ under }, [...serve, '--trace-dir', bench.folder]);
  await node.printed('"event":"ready"');
  const replicas = [endPoint(/"address":"([^"]+)"/.exec(node.stderr)?.[1] ?? '')];
  const counterOf = async () => {
    const opened = await RsmClient.open({ cluster: 'test', replicas });
    if (E.isLeft(opened)) throw new Error(opened.left);
    return { client: opened.right, counter: new CounterClient(opened.right) };
  };
  const { client, counter } = await counterOf();
  let acknowledged = 0;
  for (;;) {
    const counted = await Promise.race([counter.increment({ timeoutMs: 60_000 }), node.ended]);
    if (!('_tag' in counted) || E.isLeft(counted)) break;
    acknowledged = counted.right;
  }
  await client.close();
  const { code, stderr } = await node.ended;
  expect(code).toBe(3);
  expect(logLines(stderr).find(({ event }) => event === 'violation')?.message).toMatch(/on the disk.*EIO/);
  expect(acknowledged).toBeGreaterThan(0);
  const again = bench.start(...serve, '--trace-dir', bench.folder);
  await again.printed('"event":"ready"');
  const after = await counterOf();
  const counted = await after.counter.increment({ timeoutMs: 60_000 });
  await after.client.close();
  // What was under way when the disk failed may be on it.
  expect([acknowledged + 1, acknowledged + 2]).toContain(E.isRight(counted) ? counted.right : undefined);
});
