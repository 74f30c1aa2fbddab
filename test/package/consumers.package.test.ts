/** Programs of others on the packed package: in plain JavaScript, in TypeScript, and an application for IronRSM. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { command, RawClient } from '../redis/raw-client.js';
import { addressOf, chromiumPath, Pages } from '../web/browser.js';
import { Outside } from './outside.js';
import { linkPackages } from './packed.js';
import { blocksIn } from './read-document.js';

let outside: Outside;
let ports: readonly number[] = [];
const file = (name: string, text: string): void => writeFileSync(join(outside.folder, 'mine', name), text);
const installed = (name: string): string =>
  readFileSync(join(outside.folder, 'mine/node_modules/ironkeel', name), 'utf8');

/** The TypeScript programs in a document of the package. */
const programsIn = (document: string): readonly string[] =>
  blocksIn(installed(document)).flatMap(({ language, text }) => (language === 'ts' ? [text] : []));

/** The first ports of the documents' clusters, 7001 and so on, are those of this test. */
const onOurPorts = (text: string): string => text.replace(/700([123])/g, (_, i: string) => `${ports[Number(i) - 1]}`);

const serving = (config: string): readonly string[] =>
  ['a', 'b', 'c'].map((node) => `npx ironkeel serve --config ${config} --node ${node} --in-memory`);

beforeAll(async () => {
  outside = await Outside.make();
  mkdirSync(join(outside.folder, 'mine'));
  ports = await freePorts(3);
  file('package.json', '{ "name": "mine", "type": "module" }');
  // In CI, the tests of `new` and of the Dockerfile install the package with npm.
  if (isCampaign)
    expect(await outside.run('npm install ironkeel typescript @types/node vitest', 'mine')).toMatchObject({ code: 0 });
  else await linkPackages(join(outside.folder, 'mine'));
});
afterAll(() => {
  releasePorts(ports);
  outside.clean();
});

it('plain JavaScript: the program in the client guide stores a value in three replicas', async () => {
  const [program = ''] = programsIn('docs/client-library.md');
  file('client.js', program.replace('cluster.yaml', 'replicas.yaml'));
  file('replicas.yaml', onOurPorts(installed('examples/three-replicas.yaml')));
  await outside.follow(serving('replicas.yaml'), 'mine', async () => {
    expect(await outside.run('node client.js', 'mine')).toEqual({ code: 0, said: 'hello\n' });
    const read = await outside.run('npx ironkeel client --config replicas.yaml get greeting', 'mine');
    expect(read).toEqual({ code: 0, said: 'hello\n' });
  });
});

it('the installed command starts from the bundle, which has its licenses, and writes nothing to the package', async () => {
  file('started', '');
  const check = 'node_modules/.bin/ironkeel config check node_modules/ironkeel/examples/three-replicas.yaml';
  const { code, said } = await outside.run(`NODE_DEBUG=esm ${check}`, 'mine');
  expect([code, said.includes('bin/ironkeel.js'), said.includes('cli/main.js')]).toEqual([0, true, false]);
  expect(await outside.run('find node_modules/ironkeel -newer started', 'mine')).toEqual({ code: 0, said: '' });
  expect(installed('dist/bundle/THIRD-PARTY-LICENSES.txt')).toMatch(/^commander .*^fp-ts .*^msgpackr .*^yaml /ms);
});

it('the gateway runs a Lua script', async () => {
  const [port = 0] = await freePorts(1);
  releasePorts([port]);
  file('one.yaml', `cluster: one\nsystem: ironkv\nnodes:\n  - { id: a, address: "127.0.0.1:${ports[0]}" }\n`);
  await outside.follow(
    [`npx ironkeel serve --config one.yaml --node a --in-memory --resp ${port}`],
    'mine',
    async () => {
      const raw = new RawClient(port);
      const script = "redis.call('set', KEYS[1], cjson.encode(ARGV)) return redis.call('get', KEYS[1])";
      await raw.says(command('EVAL', script, '1', 'k', 'v'), '$5\r\n["v"]\r\n');
      raw.socket.destroy();
    },
  );
});

it.skipIf(chromiumPath === undefined)('the viewer and the dashboard run (needs chromium on PATH)', async () => {
  expect(installed('dist/web/THIRD-PARTY-LICENSES.txt')).toMatch(/preact [\s\S]*MIT[\s\S]*uplot [\s\S]*MIT/);
  const [bench, pages] = [new Bench(), await Pages.launch()];
  const program = join(outside.folder, 'mine/node_modules/ironkeel/bin/ironkeel.js');
  const open = async (...args: readonly string[]) => pages.open(await addressOf(bench.startWith({ program }, args)));
  try {
    const viewer = await open('view', bench.file('t.itf.json', '{"states": [{"light": "red"}]}'));
    await viewer.getByText('"red"').waitFor();
    const dashboard = await open('dashboard', '--config', await bench.cluster(3));
    await dashboard.getByRole('heading', { name: 'The cluster is unavailable' }).waitFor();
    expect(await pages.closePages()).toEqual([]);
  } finally {
    await pages.close();
    await bench.clean();
  }
});

it('TypeScript: every program in the documents type-checks, and one is compiled and runs', async () => {
  const documents = ['docs/client-library.md', 'docs/explore.md', 'docs/lincheck.md'];
  const programs = documents.flatMap(programsIn);
  expect(programs.length).toBeGreaterThan(4);
  for (const [i, program] of programs.entries()) file(`program-${i}.ts`, `${program}\nexport {};\n`);
  file('third-parameter.ts', readFileSync(join(import.meta.dirname, 'third-parameter.ts'), 'utf8'));
  file('session-client.ts', installed('examples/session-client.ts'));
  file('petersons-lock.ts', installed('examples/petersons-lock.ts'));
  const [crossing = ''] = programsIn('docs/explore.md');
  file('crossing.ts', `${crossing}\nconsole.log(complete, found.length);\n`);
  const strict = '--strict --exactOptionalPropertyTypes --module nodenext --target es2025 --types node';
  // TypeScript 7 checks all of the package's declarations several times faster than the installed version 6.
  const tsc = sized(`node '${join(packageRoot, 'node_modules/typescript-7/bin/tsc')}'`, 'npx tsc');
  expect(await outside.run(`${tsc} ${strict} *.ts`, 'mine')).toEqual({ code: 0, said: '' });
  expect(await outside.run('node crossing.js', 'mine')).toEqual({ code: 0, said: 'true 0\n' });
  const explored = await outside.run('npx ironkeel explore ./petersons-lock.ts', 'mine');
  expect(explored).toMatchObject({ code: 0, said: expect.stringContaining('0 violations; complete') });
});

it.runIf(isCampaign)('an application of 30 lines: on three replicas, and simulated with every fault', async () => {
  file('bank.ts', installed('examples/bank.ts'));
  file(
    'bank.yaml',
    onOurPorts(installed('examples/three-replicas.yaml')).replace('application: kv', 'application: ./bank.ts'),
  );
  const ask = (request: string) => outside.run(`npx ironkeel client --config bank.yaml request '${request}'`, 'mine');
  await outside.follow(
    serving('bank.yaml').map((line) => `${line} --forget`),
    'mine',
    async () => {
      expect((await ask('deposit ann 10')).said).toBe('10\n');
      expect((await ask('pay ann 7 bob')).said).toBe('done\n');
      expect((await ask('pay ann 7 bob')).said).toBe('ann has 3\n');
    },
  );
  const simulated = await outside.run(
    'npx ironkeel simulate ironrsm --application ./bank.ts --seed 1 --runs 30',
    'mine',
  );
  expect(simulated).toMatchObject({ code: 0, said: expect.stringContaining('\n0 violations') });
});

it.runIf(isCampaign)(
  "a test replays a model's trace against an implementation, and fails if the implementation diverges",
  async () => {
    const replay = programsIn('docs/explore.md').find((program) => program.includes('witnesses')) ?? '';
    file('replay.test.ts', replay);
    expect(await outside.run('npx vitest run replay', 'mine')).toMatchObject({ code: 0 });
    file('replay.test.ts', replay.replace("things.push('book')", "things[0] = 'book'"));
    const wrong = await outside.run('npx vitest run replay', 'mine');
    expect(wrong).toMatchObject({ code: 1, said: expect.stringContaining('length of 2 but got 1') });
  },
);

it.runIf(isCampaign)('a shrunk trace is written as a test, which fails until the model is fixed', async () => {
  const right = installed('examples/petersons-lock.ts');
  file('lock.ts', right.replace('turn: other', 'turn: i'));
  expect(await outside.run('npx ironkeel explore ./lock.ts --random 100 --traces kept', 'mine')).toMatchObject({
    code: 1,
  });
  const red = await outside.run('npx vitest run kept', 'mine');
  expect(red).toMatchObject({ code: 1, said: expect.stringContaining('INVARIANT') });
  file('lock.ts', right);
  expect(await outside.run('npx vitest run kept', 'mine')).toMatchObject({ code: 0 });
});
