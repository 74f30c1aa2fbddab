/** The systems `raft` and `vard` as an operator uses them, on real processes. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const ids = ['a', 'b', 'c'];

const ask = async (config: string, ...words: readonly string[]): Promise<Record<string, unknown>> => {
  const ended = await bench.run(...words, '--config', config, '--timeout', '120000', '--json');
  expect({ words, ...ended }).toMatchObject({ code: 0 });
  return lastJson(ended.stdout);
};

it('transfers leadership on request, and keeps its data when that leader is killed', async () => {
  const [port] = await bench.ports(1);
  const config = await bench.cluster(3, `system: raft\napplication: kv\nadministrators: ["127.0.0.1:${port}"]\n`);
  const nodes = await bench.serveAll(config, ids);
  expect((await ask(config, 'client', 'incr', 'n')).value).toBe(1);
  expect(await ask(config, 'transfer-leadership', '--to', 'c')).toMatchObject({ leader: 'c' });
  const unknown = await bench.run('transfer-leadership', '--config', config, '--to', 'z');
  expect(unknown).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('There is no node "z": choose from a, b, c.'),
  });
  (nodes[2] as Running).child.kill('SIGKILL');
  expect((await ask(config, 'client', 'incr', 'n')).value).toBe(2);
  for (const { stderr } of nodes) expect(stderr).not.toContain('"event":"violation"');
}, 300_000);
