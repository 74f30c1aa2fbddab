/** Services on real durable nodes. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const serve = async (config: string, ids: readonly string[]): Promise<readonly Running[]> => {
  const nodes = ids.map((id) =>
    bench.start(
      'serve',
      '--config',
      config,
      '--node',
      id,
      '--trace-dir',
      bench.folder,
      '--data-dir',
      join(bench.folder, id),
    ),
  );
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

const kill = async (nodes: readonly Running[]): Promise<void> => {
  for (const { child } of nodes) child.kill('SIGKILL');
  await Promise.all(nodes.map(({ ended }) => ended));
};

const ask = async (config: string, ...words: readonly string[]): Promise<string> => {
  const { stdout, stderr } = await bench.run('client', '--config', config, '--timeout', '60000', ...words);
  return `${stdout}${stderr}`.trim();
};

const notes = `import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';
const note = S.struct({ text: S.text(20) });
export const api = service({
  name: 'notes',
  init: [],
  requests: {
    add: { args: { note }, returns: S.list(note, 9), apply: (all, { note }) => [[...all, note], [...all, note]] },
    spoil: { apply: (all) => (all.pop(), [all, 'ok']) },
  },
});
export default raft(api);`;

it.each(['system: FILE', ...sized([], ['system: ironrsm\napplication: FILE#api'])])(
  '%j survives a faulty request and a kill',
  async (lines) => {
    const config = await bench.cluster(1, `${lines.replace('FILE', bench.file('notes.mjs', notes))}\n`);
    const nodes = await serve(config, ['a']);
    expect(await ask(config, 'add', '{"text": "a b"}')).toBe('[{"text":"a b"}]');
    expect(await ask(config, 'spoil')).toContain('internal error: spoil changed its state in place');
    await kill(nodes);
    await serve(config, ['a']);
    expect(await ask(config, 'add', '{"text":"c"}')).toBe('[{"text":"a b"},{"text":"c"}]');
  },
);

it.runIf(isCampaign)(
  'the ABD register keeps its value through a kill, and takes writes without its first node',
  async () => {
    const config = await bench.cluster(
      3,
      `system: ${fileURLToPath(new URL('../../examples/abd.ts', import.meta.url))}\n`,
    );
    const nodes = await serve(config, ['a', 'b', 'c']);
    expect(await ask(config, 'write', 'one')).toBe('ok');
    await kill(nodes);
    await serve(config, ['b', 'c']);
    expect(await ask(config, 'read')).toBe('one');
    expect(await ask(config, 'write', 'two')).toBe('ok');
  },
);
