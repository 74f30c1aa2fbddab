/** An IronRSM application whose module is replaced while its node is down. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const deploy = (version: number): string =>
  bench.file(
    'app.mjs',
    `export default { name: 'app', version: ${version}, initial: 0,
       apply: (count) => ({ state: count + ${version}, reply: new Uint8Array() }) };`,
  );

it('is never replayed under another version, neither by a node nor for a snapshot', async () => {
  const config = await bench.cluster(1, `system: ironrsm\napplication: ${deploy(1)}\n`);
  const data = ['--data-dir', join(bench.folder, 'a')];
  const serve = ['serve', '--config', config, '--node', 'a', ...data, '--trace-dir', bench.folder];
  const node = bench.start(...serve);
  await node.printed('"event":"ready"');
  node.child.kill('SIGKILL');
  await node.ended;
  deploy(2);
  const [served, saved] = await Promise.all([
    bench.start(...serve).ended,
    bench.start('snapshot', 'save', ...data, join(bench.folder, 'a.snapshot')).ended,
  ]);
  expect([served.code, served.stderr]).toEqual([2, expect.stringContaining('different values of application')]);
  expect([saved.code, saved.stderr]).toEqual([2, expect.stringContaining('the application app 1, which is now app 2')]);
});
