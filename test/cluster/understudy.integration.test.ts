/** A bug in host code that every replica has, and a service that goes on. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { CounterClient } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, logLines } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const plantLoader = pathToFileURL(join(packageRoot, 'dist/src/cli/plants/plant-loader.js')).href;

/** Three replicas, each with the same bug: by default their hosts look for more packets after they have acted. */
const startReplicas = async (config: string, more: readonly string[] = [], plant = 'R47') => {
  const planted = { env: { IRONKEEL_PLANT: `ironrsm/${plant}` }, execArgv: ['--import', plantLoader] };
  const flags = ['--in-memory', '--trace-dir', bench.folder, ...more];
  const nodes = ['a', 'b', 'c'].map((id) =>
    bench.startWith(planted, ['serve', '--config', config, '--node', id, ...flags]),
  );
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

it("disables each replica's host code and logs a line, without affecting clients", async () => {
  const config = await bench.cluster(3, 'system: ironrsm\napplication: counter\n');
  const nodes = await startReplicas(config);
  for (const expected of [1, 2, 3, 4, 5]) {
    const { code, stdout } = await bench.run('client', '--config', config, '--json', 'increment');
    expect({ code, value: lastJson(stdout).value }).toEqual({ code: 0, value: expected });
  }
  const { rows } = lastJson((await bench.run('status', '--config', config, '--json')).stdout);
  expect(rows).toMatchObject(['a', 'b', 'c'].map((id) => ({ id, understudy: { code: 'REDUCTION_OBLIGATION' } })));
  for (const { child } of nodes) child.kill('SIGTERM');
  for (const { ended } of nodes) {
    const { code, stderr } = await ended;
    const violations = logLines(stderr).filter(({ event }) => event === 'violation');
    expect(violations).toMatchObject([{ code: 'REDUCTION_OBLIGATION' }]);
    expect(violations[0]?.message).toContain('takes over from the host code');
    expect(code).toBe(1);
  }
});

it.runIf(isCampaign)('does not leave a Redis gateway loading forever', async () => {
  const config = await bench.cluster(3, 'system: ironrsm\napplication: kv\n');
  const nodes = await startReplicas(config, ['--resp', '0']);
  await Promise.all(nodes.map((node) => node.printed('"event":"violation"')));
  for (const node of nodes) {
    const socket = connect(Number(/"resp":(\d+)/.exec(node.stderr)?.[1]), '127.0.0.1');
    socket.write('SET key value\r\n');
    expect(String((await once(socket, 'data'))[0])).toBe('+OK\r\n');
    socket.destroy();
  }
});

it('cannot mask a protocol bug: the spec check reports it, and no wrong reply is sent', async () => {
  const config = await bench.cluster(3, 'system: ironrsm\napplication: counter\n');
  const nodes = await startReplicas(config, [], 'R60');
  const replicas = nodes.map((node) => endPoint(/"address":"([^"]+)"/.exec(node.stderr)?.[1] ?? ''));
  const client = await RsmClient.open({ cluster: 'test', replicas });
  if (E.isLeft(client)) throw new Error(client.left);
  const counter = new CounterClient(client.right);
  const oneEnded = Promise.race(nodes.map(({ ended }) => ended));
  for (let count = 1; ; count++) {
    const counted = await Promise.race([counter.increment({ timeoutMs: 60_000 }), oneEnded.then(() => undefined)]);
    if (counted === undefined) break;
    expect(counted).toEqual(E.right(count));
    expect(count, 'the plant strikes at every seventh request').toBeLessThan(100);
  }
  await client.right.close();
  const { code, stderr } = await oneEnded;
  const violations = logLines(stderr).filter(({ event }) => event === 'violation');
  expect({ code, violations }).toMatchObject({ code: 1, violations: [{ code: 'NOT_AS_SPECIFIED' }] });
});
