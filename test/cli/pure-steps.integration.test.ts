/** A real node acknowledges nothing that it could not recover, and the simulator reports the same mistakes. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { connect } from '../../src/index.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const systems = {
  handlers: `handlers({ name: 'sample', nodes: [1, 1], api: apiOf(() => 0), init: () => ({ n: 0 }),
    onInput: ({ n }, _, request, { reply }) => (reply(request, n + 1), { n: n + 1, extra: extra(n) }) })`,
  raft: 'raft(apiOf(extra))',
};

/** A counter whose second increment also stores `value`. */
const moduleOf = (system: keyof typeof systems, prelude: string, value: string): string => `
  import { S, service } from 'ironkeel';
  import { ${system} } from 'ironkeel/${system === 'raft' ? 'systems/raft' : 'transformers'}';
  ${prelude}
  const extra = (n) => (n === 0 ? null : ${value});
  const apiOf = (extra) => service({ name: 'sample', init: { n: 0 },
    requests: { inc: { returns: S.nat, apply: ({ n }) => [{ n: n + 1, extra: extra(n) }, n + 1] } } });
  export default ${systems[system]};`;

type Case = readonly [system: keyof typeof systems, words: string, prelude: string, value: string];

it.each<Case>([
  ['handlers', 'that its module read while loading', 'const day = new Date().toDateString();', 'day'],
  ...campaignOnly<Case>(
    ['handlers', 'depends on Date.now()', 'const { now } = Date;', 'now()'],
    ['handlers', 'depends on crypto.randomInt()', "import { randomInt } from 'node:crypto';", 'randomInt(2)'],
    ['handlers', 'state.extra[0] is a Map', '', '[new Map()]'],
  ),
])('%s: a node and the simulator say "%s", and the fixed code recovers', async (system, words, prelude, value) => {
  const module = bench.file('system.mjs', moduleOf(system, prelude, value));
  const config = await bench.cluster(1, `system: ${module}\n`);
  const serve = (...flags: string[]) =>
    bench.start(
      'serve',
      '--config',
      config,
      '--node',
      'a',
      '--data-dir',
      `${bench.folder}/data`,
      '--trace-dir',
      bench.folder,
      ...flags,
    );
  const node = serve('--check', 'off');
  const client = await connect(config, { timeoutMs: 120_000 });
  try {
    expect(await client.call('inc')).toBe(1);
    const second = client.call('inc');
    expect(await Promise.race([second, node.ended])).toMatchObject({ code: 1 });
    expect(readFileSync(`${bench.folder}/ironkeel-a-details.log`, 'utf8')).toContain(words);
    const simulated = await bench.run(
      'simulate',
      module,
      '--seed',
      '1',
      '--runs',
      '5',
      '--jobs',
      '1',
      '--out',
      `${bench.folder}/found.json`,
    );
    expect(simulated).toMatchObject({ code: 1, stdout: expect.stringContaining(words) });
    bench.file('system.mjs', moduleOf(system, prelude, '0'));
    serve();
    expect(await second).toBe(2);
  } finally {
    await client.close();
  }
});

it.runIf(isCampaign)(
  'a service under raft fails a request whose state cannot be stored, and keeps serving',
  async () => {
    const config = await bench.cluster(1, `system: ${bench.file('system.mjs', moduleOf('raft', '', '[new Map()]'))}\n`);
    const node = bench.start('serve', '--config', config, '--node', 'a', '--data-dir', `${bench.folder}/data`);
    await node.printed('"event":"ready"');
    const client = await connect(config, { timeoutMs: 120_000 });
    try {
      expect(await client.call('inc')).toBe(1);
      for (let i = 0; i < 2; i++) await expect(client.call('inc')).rejects.toThrow('state.extra[0] is a Map');
    } finally {
      await client.close();
    }
  },
);

it('loads a module with side effects once, and keeps a write from a file that is not in strict mode', async () => {
  bench.file('step.cjs', 'step = 010; exports.add = (state) => ({ state, sends: [], n: (state.n += step) });');
  const module = bench.file(
    'effects.mjs',
    `import { actionsOf, protocolOf } from 'ironkeel/protocol';
    import { add } from './step.cjs';
    setTimeout(() => console.log('timer'), 0, Date.now());
    export default protocolOf('p', () => ({ n: 0 }), { add: actionsOf().when(add) });`,
  );
  const program = `import { importModule } from './dist/src/services/modules/modules.js';
    const { init, step } = (await importModule(${JSON.stringify(module)})).right.default;
    console.error('n is', step(init(), { tag: 'add' }).value.state.n);`;
  expect(await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program])).toEqual({
    stdout: 'timer\n',
    stderr: expect.stringMatching(/n is .*8.*the action add modifies its state/s),
  });
});
