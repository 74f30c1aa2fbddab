/** Journals of nodes that joined a cluster while it ran, and of what its members agreed on meanwhile. */
import { appendFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Bench, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const clusterOf = async (system: string): Promise<string> => {
  const [administrator, a] = await bench.ports(2);
  const nodes = `nodes:\n  - { id: a, address: "127.0.0.1:${a}" }\n`;
  return bench.file('cluster.yaml', `cluster: test\n${system}administrators: ["127.0.0.1:${administrator}"]\n${nodes}`);
};

for (const [name, system] of [
  ['IronRSM', 'system: ironrsm\napplication: kv\n'],
  ['IronKV', 'system: ironkv\n'],
] as const)
  it(`an audit of ${name} judges a node that joined, from its first step on`, { timeout: 120_000 }, async () => {
    const config = await clusterOf(system);
    const journal = `${bench.folder}/journals`;
    const run = async (...words: readonly string[]): Promise<void> => {
      const { code, stderr } = await bench.run(...words, '--config', config);
      expect({ words, code, stderr }).toMatchObject({ code: 0 });
    };
    const nodes: Running[] = [];
    const begin = async (id: string, word: string): Promise<void> => {
      const node = bench.startNode(config, id, '--journal', journal);
      nodes.push(node);
      await node.printed(word);
    };
    await begin('a', '"event":"ready"');
    await run('client', 'set', 'x', '1');
    // As an operator does it: the node that runs has never read of the new one.
    appendFileSync(config, `  - { id: b, address: "127.0.0.1:${(await bench.ports(1))[0]}", joined: true }\n`);
    await begin('b', '"event":"returning"');
    await run('member', 'add', 'b');
    if (name === 'IronRSM') await run('parameter', 'set', 'sessionsMax', '7');
    await run('client', 'set', 'x', '2');
    for (const node of nodes.toReversed()) {
      node.child.kill('SIGTERM');
      expect((await node.ended).code).toBe(0);
    }
    const { code, stdout, stderr } = await bench.run('audit', journal, '--json');
    expect({ code, stderr, ...lastJson(stdout) }).toMatchObject({ code: 0, ok: true, violations: 0, notKnown: [] });
    const { steps, stepsChecked, rows } = lastJson(stdout);
    expect(stepsChecked).toBe(steps);
    for (const { events } of rows as readonly { readonly events: number }[]) expect(events).toBeGreaterThan(0);
  });
