/** A leader of IronRSM that is stopped: clients do not wait until the others miss it. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it('transfers leadership, so another replica answers despite ten-minute epochs', async () => {
  const epochs = 'parameters: { viewTimeoutMs: 600000, viewTimeoutMsMax: 600000 }\n';
  const config = await bench.cluster(3, `system: ironrsm\napplication: kv\n${epochs}`);
  const nodes = await bench.serveAll(config, ['a', 'b', 'c']);
  const client = ['client', '--config', config, '--timeout', '60000'];
  expect(await bench.run(...client, 'set', 'greeting', 'hello')).toMatchObject({ code: 0 });
  // The first node leads first, and nobody has suspected it.
  nodes[0]?.child.kill('SIGTERM');
  expect((await nodes[0]?.ended)?.code).toBe(0);
  expect(await bench.run(...client, 'get', 'greeting')).toMatchObject({ code: 0, stdout: 'hello\n' });
});
