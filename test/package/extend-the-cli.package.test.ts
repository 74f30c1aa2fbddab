/** A system outside the repository extends the command line, as docs/extend.md describes. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, type Ended, lastJson, Running } from '../cli/command-line.js';
import { applyDiff, blocksIn } from './read-document.js';

const blocks = blocksIn(readFileSync(join(packageRoot, 'docs/extend.md'), 'utf8')).filter(
  ({ heading }) => heading === 'Extend the command line',
);
const textsIn = (language: string): readonly string[] =>
  blocks.filter((block) => block.language === language).map(({ text }) => text);

const bench = new Bench();
const project = join(bench.folder, 'project');
const inProject = (name: string): string => join(project, name);
let ports: readonly number[] = [];

const withPorts = (text: string): string => text.replace(/750(\d)/g, (_, i: string) => String(ports[Number(i) - 1]));

const ironkeel = (...args: readonly string[]): Promise<Ended> => bench.run(...args);
const ownCommandLine = (...args: readonly string[]): Promise<Ended> =>
  new Running(args, { program: inProject('cli.mjs') }).ended;

/** A module in the project that exports the ticket service with other parts. */
const variant = (name: string, parts: string): string => {
  const text = `import { systemOf } from 'ironkeel';\nimport { tickets } from './system.ts';\n`;
  writeFileSync(inProject(name), `${text}export default systemOf({ ...tickets.parts, ${parts} });\n`);
  return inProject(name);
};

/** The project's cluster configuration with another `system`. */
const configOf = (name: string, system: string): string => {
  writeFileSync(inProject(name), readFileSync(inProject('cluster.yaml'), 'utf8').replace('./system.ts', system));
  return inProject(name);
};

const briefly = ['--clients', '2', '--seconds', '1', '--warm-up', '0', '--json'];

beforeAll(async () => {
  cpSync(join(packageRoot, 'templates/project'), project, { recursive: true });
  mkdirSync(inProject('node_modules'));
  // Node and the compiler reach the package only through the exports of its package.json.
  symlinkSync(packageRoot, inProject('node_modules/ironkeel'));
  for (const name of ['@types', 'vitest'])
    symlinkSync(join(packageRoot, 'node_modules', name), inProject(`node_modules/${name}`));
  writeFileSync(inProject('package.json'), '{ "name": "mine", "type": "module" }');
  applyDiff(project, textsIn('diff')[0] ?? '');
  execFileSync('sh', ['-c', textsIn('sh').join('\n')], { cwd: project });
  writeFileSync(inProject('cli.mjs'), textsIn('js').join('\n'));
  ports = await bench.ports(3);
  const config = inProject('cluster.yaml');
  writeFileSync(config, withPorts(readFileSync(config, 'utf8')));
  await bench.serveAll(config, ['a', 'b', 'c']);
});

afterAll(() => bench.clean());

describe('a system that a cluster configuration names by its module', () => {
  it('compiles', () => {
    const compiler = join(packageRoot, 'node_modules/typescript-7/bin/tsc');
    const { stdout, status } = spawnSync(process.execPath, [compiler, '-p', project], { encoding: 'utf8' });
    expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
  });

  it('has its own operation, status column and subcommand, which print what the guide shows', async () => {
    const examples = textsIn('console').flatMap((text) => text.split('$ npx ironkeel ').slice(1));
    expect(examples.map((example) => example.split(' ')[0])).toEqual(
      expect.arrayContaining(['client', 'status', 'verify']),
    );
    const words = (text: string): string => text.trim().replace(/ +/g, ' ');
    for (const example of examples) {
      const [line = '', ...shown] = example.split('\n');
      const args = line.split(' ').map((word) => (word === 'cluster.yaml' ? inProject(word) : word));
      // Replies on a busy machine may take longer than status waits by default.
      const { code, stdout, stderr } = await ironkeel(...args, ...(args[0] === 'status' ? ['--timeout', '20000'] : []));
      expect(words(stdout + stderr), line).toBe(words(withPorts(shown.join('\n'))));
      expect(code, line).toBe(shown[0]?.startsWith('ironkeel:') ? 2 : 0);
    }
    const { stdout } = await ironkeel('verify', '--config', inProject('cluster.yaml'), '--json');
    expect(lastJson(stdout)).toEqual({ ok: true, command: 'verify', last: 17 });
  });

  it('has its own benchmark load, and is refused the flags that the load ignores', async () => {
    const { code, stdout } = await ironkeel('bench', inProject('system.ts'), '--nodes', '2', ...briefly);
    const result = lastJson(stdout);
    expect({ code, ...result }).toMatchObject({ code: 0, system: 'tickets', nodes: 2, errors: 0, violations: 0 });
    expect(result.requests).toBeGreaterThan(0);
    expect(result).not.toHaveProperty('valueBytes');
    const refusals: readonly (readonly [string, string, string])[] = [
      ['--value-bytes', '9', '--value-bytes is not supported by the benchmark of tickets'],
      ['--nodes', '9', 'With --nodes 9: '],
    ];
    for (const [flag, value, message] of refusals)
      expect(await ironkeel('bench', inProject('system.ts'), flag, value)).toMatchObject({
        code: 2,
        stderr: expect.stringContaining(message),
      });
  });

  it('declares simulation options that the command line sets', async () => {
    const module = variant(
      'options.mjs',
      `simulationOptions: { writers: { type: 'integer', min: 1, max: 4, description: 'concurrent writers' } },
       simulation: { ...tickets.parts.simulation, parameters: (_, options) => (console.error(JSON.stringify(options)), {}) }`,
    );
    const simulated = await bench.start(
      'simulate',
      module,
      '--runs',
      '1',
      '--steps',
      '20',
      '--seed',
      '1',
      '--option',
      'writers=3',
    ).ended;
    expect(simulated).toMatchObject({ code: 0, stderr: expect.stringContaining('{"writers":3}') });
    expect(await ironkeel('simulate', module, '--option', 'readers=3')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--option writers=1..4: concurrent writers'),
    });
  });

  it.each([
    ['cannot be loaded', "tools: () => import('./missing.js')", 'the tools of tickets cannot be loaded'],
    [
      'declare a reserved flag',
      "tools: async () => ({ commands: { verify: { description: '', flags: { json: { type: 'boolean' } } } } })",
      'the command verify cannot have a flag "json"',
    ],
  ])('is reported if its tools %s', async (title, parts, message) => {
    const config = configOf('broken.yaml', variant(`${title.replaceAll(' ', '-')}.mjs`, parts));
    expect(await ironkeel('verify', '--config', config)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });
});

describe('the command line of the project', () => {
  it('lists the subcommand in its help', async () => {
    expect((await ownCommandLine('--help')).stdout).toMatch(
      /Commands of particular systems:[\s\S]+ verify +take tickets/,
    );
  });

  it.runIf(isCampaign)('runs the tools of a system that a configuration names by its name', async () => {
    const config = ['--config', configOf('named.yaml', 'tickets')];
    expect(await ownCommandLine('client', ...config, 'label', 'x', '3')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^x-\d{3}\n$/),
    });
    expect((await ownCommandLine('status', ...config, '--timeout', '20000')).stdout).toContain('issuer');
    expect(await ownCommandLine('verify', ...config)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('10 tickets in order'),
    });
    const { stdout } = await ownCommandLine('bench', 'tickets', '--nodes', '2', ...briefly);
    expect(lastJson(stdout)).toMatchObject({ ok: true, bench: 'tickets', errors: 0 });
  });
});

describe('a system that has only a store', () => {
  it.runIf(isCampaign)('gets a benchmark with the workloads of YCSB', async () => {
    writeFileSync(
      inProject('store.mjs'),
      `import { systemOf } from 'ironkeel';
       import { ironkv } from 'ironkeel/systems/ironkv';
       export default systemOf({ ...ironkv.parts, tools: async () => ({ store: (await ironkv.tools()).store }) });`,
    );
    const flags = ['--system', inProject('store.mjs'), '--nodes', '1', '--workload', 'a', '--records', '20'];
    const result = lastJson((await ironkeel('bench', 'kv', ...flags, ...briefly)).stdout);
    expect(result).toMatchObject({ ok: true, workload: 'a', records: 20, valueBytes: 1000, errors: 0 });
    expect(result.requests).toBeGreaterThan(0);
  });
});
