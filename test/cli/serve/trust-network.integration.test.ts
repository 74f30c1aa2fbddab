/** The forms of `--trust-network` on the command line and in the environment. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench } from '../command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** The node's UDP and Redis ports are both exposed. A node that trusts both fails later, on its unknown ID. */
const refusalWith = async (flags: readonly string[], env = {}): Promise<string> => {
  const nodes = 'nodes: [{ id: a, address: "192.0.2.1:7001" }]';
  const config = bench.file('cluster.yaml', `cluster: test\nsystem: ironrsm\napplication: kv\n${nodes}\n`);
  const words = ['serve', ...flags, '--config', config, '--node', 'z', '--resp', '192.0.2.1:6379'];
  const { code, stderr } = await bench.startWith({ env }, words).ended;
  expect(code).toBe(2);
  return stderr;
};

it.each<[string[], object, string[]]>([
  [[], {}, ['nodes', 'resp']],
  [['--trust-network'], {}, []],
  [['--trust-network=resp'], {}, ['nodes']],
  [['--trust-network=resp', '--trust-network=nodes'], {}, []],
  [[], { IRONKEEL_TRUST_NETWORK: 'true' }, []],
  [['--trust-network=nodes'], { IRONKEEL_TRUST_NETWORK: 'true' }, ['resp']],
])('with %j and the environment %j, a node refuses the ports %j', async (flags, env, refused) => {
  const refusal = await refusalWith(flags, env);
  expect([...refusal.matchAll(/pass --trust-network=(\w+)/g)].map(([, port]) => port)).toEqual(refused);
  if (refused.length === 0) expect(refusal).toContain('"z"');
});

it('takes no separate word as its value, and names the ports after a wrong one', async () => {
  expect(await refusalWith(['--trust-network', 'resp'])).toContain('too many arguments');
  expect(await refusalWith(['--trust-network=redis'])).toContain('takes nodes, resp, etcd or http');
});
