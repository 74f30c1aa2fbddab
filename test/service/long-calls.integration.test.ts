/** A call that occupies a node while a sync runs in the background. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { clusterOf } from './forms.js';

const source = `export const api = service({ name: 'slow', init: 0, requests: {
  add: { apply: (n) => [n + 1, 'ok'] },
  wait: { args: { n: S.int(0, 1e6) }, apply: (s, { n }) => {
    if (n === 730173) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500);
    if (n === 730174) throw new Error('a bug');
    return [s, 'ok'];
  } },
} });`;

/** Every sync takes 100 ms, so the node runs them in the background. */
const slowDisk = `const fs = require('node:fs');
fs.fdatasyncSync = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
fs.fdatasync = (_, done) => void setTimeout(done, 100, null);
require('node:module').syncBuiltinESMExports();`;

it('a long call is not logged as a stalled disk, and one that throws is not executed', async () => {
  const { bench, config, serve, nodes } = await clusterOf('application on ironrsm', 1, '', source);
  await serve('a', [], { env: { NODE_OPTIONS: `--require=${bench.file('disk.cjs', slowDisk)}` } });
  const client = await connect(config, { timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  await client.add();
  for (let round = 0; round < 3; round++) {
    const added = client.add();
    await sleep(30);
    await Promise.all([added, client.wait({ n: 730_173 })]);
  }
  await expect(client.wait({ n: 730_174 })).rejects.toMatchObject({ tag: 'Failed', known: 'not executed' });
  await nodes.get('a').printed('requestFailed');
  expect(nodes.get('a').stderr).not.toMatch(/diskStalled|slowSync/);
});
