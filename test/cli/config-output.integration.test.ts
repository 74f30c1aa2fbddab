/** What the `config` commands print. */
import { afterAll, expect, it } from 'vitest';
import { Bench } from './command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

it('lists the default, the values and the scope of each parameter', async () => {
  const { stdout } = await bench.run('config', 'parameters', 'wormspace');
  expect(stdout).toMatch(/^registers +paxos +paxos, chain +cluster +how/m);
  expect(stdout).toMatch(/^registerResendMs +50 +1 to 60000 +node +how/m);
});

it('prints the excerpt of a spec on lines of its own', async () => {
  bench.file('M.tla', '---- MODULE M ----\nA == )\n====\n');
  const { stderr } = await bench.run('config', 'check', bench.file('c.yaml', 'system: ./M.tla\ndeployment: {}\n'));
  expect(stderr).toContain('\n  A == )\n       ^\n');
});
