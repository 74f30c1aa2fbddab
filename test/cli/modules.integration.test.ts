/** Systems, models and command lines from outside: modules by their path, in TypeScript and JavaScript. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

const template = fileURLToPath(new URL('../../templates/project', import.meta.url));
const built = new URL('../../dist/src/', import.meta.url).href;

let bench: Bench;
/** The system of `ironkeel new`, in a folder that knows no package. */
let system = '';
beforeEach(() => {
  bench = new Bench();
  cpSync(template, join(bench.folder, 'tickets'), { recursive: true });
  system = join(bench.folder, 'tickets/system.ts');
});
afterEach(() => bench.clean());

describe('a system in a module', () => {
  it.runIf(isCampaign)('is simulated with the same result on one thread and on two', async () => {
    const flags = ['--runs', '6', '--steps', '300', '--seed', '1', '--json'];
    const one = lastJson((await bench.run('simulate', system, ...flags, '--jobs', '1')).stdout);
    const two = lastJson((await bench.run('simulate', system, ...flags, '--jobs', '2')).stdout);
    expect(one).toMatchObject({ ok: true, system, runs: 6, violations: 0 });
    expect(two).toEqual(one);
  });

  it('is explored', async () => {
    for (const workers of ['1', ...campaignOnly('2')]) {
      const { stdout } = await bench.run('explore', system, '--size', '2', '--workers', workers, '--json');
      expect(lastJson(stdout)).toMatchObject({ ok: true, complete: true, distinct: 238 });
    }
  });

  it('has planted bugs beside it, which are found, saved and replayed', async () => {
    const { stdout, code } = await bench.run('plants', system, '--json');
    expect(lastJson(stdout)).toMatchObject({ planted: 2, caught: 2 });
    expect(code).toBe(0);
    const file = join(bench.folder, 'bug.json');
    const found = await bench.run('simulate', system, '--plant', 'both', '--seed', '1', '--out', file);
    expect(found.stdout).toContain(`inspect it: ironkeel replay ${file} --system ${system}`);
    const unknown = await bench.run('replay', file);
    expect(unknown).toMatchObject({ code: 2, stderr: expect.stringContaining('Pass its module with --system.\n') });
    const other = await bench.run('replay', file, '--system', 'lock');
    expect(other).toMatchObject({ code: 2, stderr: expect.stringContaining('of the system "tickets", but lock is') });
    expect(await bench.run('replay', file, '--system', system)).toMatchObject({ code: 1 });
  });

  it('is served by a cluster whose configuration names it, answers, and is audited', async () => {
    const config = await bench.cluster(2, 'system: ./tickets/system.ts\n');
    const journal = join(bench.folder, 'journal');
    const nodes = await bench.serveAll(config, ['a', 'b'], '--journal', journal);
    expect(await bench.run('client', '--config', config, '--timeout', '60000', 'take')).toMatchObject({
      code: 0,
      stdout: '1\n',
    });
    expect((await bench.run('status', '--config', config, '--timeout', '60000')).code).toBe(0);
    for (const { child } of nodes) child.kill('SIGTERM');
    for (const { ended } of nodes) expect((await ended).code).toBe(0);
    const { code, stdout } = await bench.run('audit', journal, '--system', system, '--json');
    expect(lastJson(stdout)).toMatchObject({ ok: true, violations: 0 });
    expect(code).toBe(0);
  });

  it.runIf(isCampaign)('can be named in a custom command line, including its worker threads', async () => {
    const program = bench.file(
      'tickets.mjs',
      `import { main } from '${built}cli/main.js';
       await main(process.argv.slice(2), { tickets: new URL('./tickets/system.ts', import.meta.url) });`,
    );
    const flags = ['--runs', '4', '--steps', '200', '--jobs', '2', '--json'];
    const { code, stdout } = await bench.startWith({ program }, ['simulate', 'tickets', ...flags]).ended;
    expect(lastJson(stdout)).toMatchObject({ system: 'tickets', runs: 4, violations: 0 });
    expect(code).toBeOneOf([0, 4]);
  });
});

describe('a model in a module', () => {
  it('is explored as it is', async () => {
    const model = bench.file(
      'model.ts',
      `import { type ActionModel, always } from 'ironkeel/checks';
       const steps: ActionModel<number, number> = {
         name: 'steps', init: () => [0], actions: () => [1, 2], next: (s, by) => (s + by > 9 ? undefined : s + by),
         properties: [always('below seven', (s) => s < 7)],
       };
       export default steps;`,
    );
    const { code, stdout } = await bench.run('explore', model, '--json');
    expect(lastJson(stdout)).toMatchObject({ violations: 1, found: [{ rule: 'below seven' }] });
    expect(code).toBe(1);
  });
});

/** What is wrong with a module, the command that is given it, and the sentence. */
const mistakes: readonly (readonly [string, readonly string[], string, RegExp])[] = [
  ['does not load', ['simulate'], 'const n: number = ;', /m\.ts cannot be loaded: Unexpected token \(1:19\)\.\n$/],
  ['throws', ['simulate'], '\nnone.of(it);', /m\.ts cannot be loaded: none is not defined \(.*m\.ts:2\)\.\n$/],
  ['needs a file that is not there', ['explore'], "import './x.js';", /cannot be loaded: Cannot find module .*x\.js/],
  [
    'exports no system',
    ['simulate'],
    'export const n = 1;',
    /m\.ts exports no system: export the result of defineSystem/,
  ],
  ['exports no model', ['explore'], 'export const n = 1;', /m\.ts exports no model: export a model, or the system/],
  [
    'has a system without a model',
    ['explore'],
    "import { lock } from 'ironkeel/systems/lock';\nimport { defineSystem } from 'ironkeel';\nexport default defineSystem({ ...lock.parts, explorations: undefined });",
    /The system lock has no model of that name to explore: set "explorations" in defineSystem/,
  ],
  [
    'lacks a part',
    ['simulate'],
    "import { defineSystem, protocolOf } from 'ironkeel';\nexport default defineSystem({ protocol: protocolOf('p', () => 0, {}) });",
    /m\.ts cannot be loaded: a system needs "schema": the schema of its messages/,
  ],
  [
    'has clients without a linearizability model',
    ['simulate', '--jobs', '1'],
    "import { defineSystem } from 'ironkeel';\nimport { tickets } from './tickets/system.js';\nexport default defineSystem({ ...tickets.parts, clients: (c) => ({ ...tickets.parts.clients(c), model: undefined }) });",
    /need "model" for the linearizability check, and it is undefined: choose from register, .*checkedBy/,
  ],
  [
    'has clients without a call',
    ['simulate', '--jobs', '1'],
    "import { defineSystem } from 'ironkeel';\nimport { tickets } from './tickets/system.js';\nexport default defineSystem({ ...tickets.parts, clients: (c) => ({ ...tickets.parts.clients(c), call: undefined }) });",
    /need "call": a function from a request to an operation of "model"/,
  ],
  [
    'has host code that does not load',
    ['simulate', '--jobs', '1'],
    "import { lock } from 'ironkeel/systems/lock';\nimport { defineSystem } from 'ironkeel';\nexport default defineSystem({ ...lock.parts, host: () => import('./none.js') });",
    /the host code of lock cannot be loaded: Cannot find module .*none\.js/,
  ],
  [
    'has host code without a part',
    ['simulate', '--jobs', '1'],
    "import { lock } from 'ironkeel/systems/lock';\nimport { defineSystem } from 'ironkeel';\nexport default defineSystem({ ...lock.parts, host: async () => ({}) });",
    /the host code of lock must export createHost and components/,
  ],
];

/** Blocks the main thread while a worker runs, so that its last message and its exit arrive in the same tick. */
const busyUntilWorkerExits = `data:text/javascript,${encodeURIComponent(`
  import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
  if (isMainThread) setEnvironmentData('exited', new Int32Array(new SharedArrayBuffer(8)));
  const exited = getEnvironmentData('exited');
  if (isMainThread)
    process.once('worker', () => {
      Atomics.wait(exited, 0, 0, 20_000);
      Atomics.wait(exited, 1, 0, 300);
    });
  else process.on('exit', () => Atomics.notify(exited.fill(1, 0, 1), 0));`)}`;

describe('a module that cannot be used', () => {
  it.each(mistakes)('(it %s) is reported in one sentence', async (_, [command = '', ...flags], text, sentence) => {
    const module = bench.file('m.ts', text);
    const { code, stderr } = await bench.run(command, module, ...flags);
    expect(stderr).toMatch(/^ironkeel: [^\n]*\.\n$/);
    expect(stderr).toMatch(sentence);
    expect(code).toBe(2);
  });

  it('is reported if it fails only in a worker thread', async () => {
    const onlyMain =
      "import { isMainThread } from 'node:worker_threads';\nif (!isMainThread) throw new Error('not here');\n";
    writeFileSync(join(bench.folder, 'tickets/alone.ts'), `${onlyMain}export { tickets } from './system.js';\n`);
    const module = join(bench.folder, 'tickets/alone.ts');
    const args = ['simulate', module, '--runs', '2', '--jobs', '2'];
    const simulated = await bench.startWith({ execArgv: ['--import', busyUntilWorkerExits] }, args).ended;
    expect(simulated.stderr).toMatch(
      /^ironkeel: a worker thread could not start: .*alone\.ts cannot be loaded: not here/,
    );
    expect(simulated.code).toBe(3);
    const explored = await bench.run('explore', module, '--workers', '2');
    expect(explored.stderr).toMatch(
      /^ironkeel: a worker thread could not start: .*alone\.ts cannot be loaded: not here/,
    );
    expect(explored.code).toBe(2);
  });

  it('is reported if the file or package does not exist', async () => {
    expect((await bench.run('simulate', './none.ts')).stderr).toMatch(/none\.ts does not exist\.\n$/);
    expect((await bench.run('simulate', 'none')).stderr).toMatch(/no system "none": .* or name a module such as/);
  });
});

describe('ironkeel new', () => {
  it('refuses a non-empty directory, an invalid name, and a missing package', async () => {
    const before = process.cwd();
    process.chdir(bench.folder);
    try {
      mkdirSync('full');
      writeFileSync('full/file', '');
      const config = bench.file('ironkeel.tgz', '');
      for (const [words, sentence] of [
        [['fresh', '--template', 'paxos'], 'Allowed choices are replicated, layers, handlers, monitored, pluscal'],
        [['full', '--from', config], 'The directory full is not empty. Choose another name, or empty it first.'],
        [['../up'], '"../up" is not a valid project name. Use lower-case letters'],
        [['fresh', '--from', 'none.tgz'], 'none.tgz does not exist. --from takes the Ironkeel package file'],
      ] as const) {
        const { code, stderr } = await bench.run('new', ...words);
        expect({ code, stderr }).toMatchObject({ code: 2, stderr: expect.stringContaining(sentence) });
      }
    } finally {
      process.chdir(before);
    }
  });
});
