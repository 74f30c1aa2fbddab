/** A stored build replays what it read, or is open. */
import { existsSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { buildBytesMax } from '../../src/operations/builds/build.js';
import { Enclosure } from '../../src/operations/builds/copy/enclosure.js';
import { textDigest } from '../../src/operations/builds/tokens.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { asking, configured, replayed, scratch, unpack } from './recorded.js';

afterAll(() => forgetUserCode());
afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

const { extensions } = createRequire(import.meta.url);
const fs = "import fs from 'node:fs'; const here = (name) => new URL(name, import.meta.url);";
const required = "import { createRequire } from 'node:module'; const load = createRequire(import.meta.url);";
const calendar = (month: string) => ({
  'node_modules/calendar/package.json': '{"name":"calendar"}',
  'node_modules/calendar/locale/de.js': `'use strict'; require('..').months.de = '${month}';`,
  'node_modules/calendar/index.js': `'use strict'; const load = require; exports.months = {};
    exports.first = (name) => { try { load('./locale/' + name); } catch {} return exports.months[name] ?? 'January'; };`,
  'service.mjs': asking("import { first } from 'calendar';", 'first(x)'),
});

it.each([
  ['a file that it read while it loaded', `${fs} const a = fs.readFileSync(here('a.txt'), 'utf8');`, 'a', 'A'],
  ['a file that it awaited', `${fs} const a = await fs.promises.readFile(here('a.txt'));`, 'a', 'A'],
  ['a file that a request reads', fs, "fs.readFileSync(here('a.txt'))", 'A'],
  ['a file with a computed name', fs, "fs.readFileSync(here('rules/' + x + '.json'))", '7'],
  ['the absence of a file', fs, "fs.existsSync(here('b.txt'))", 'false'],
  [
    'a directory',
    `${fs} const all = fs.readdirSync(here('rules'), { withFileTypes: true });`,
    'all[1].isFile()',
    'true',
  ],
  [
    'the size of a file',
    `${fs} const a = fs.statSync(here('a.txt'));`,
    '[a.size, a.isFile(), a.mtime > 0]',
    '1,true,true',
  ],
  ['JSON from createRequire', `${required} const b = load('./rules/b.json');`, 'b', '7'],
  ['a module that a request requires', required, "load('./rules/' + x + '.cjs').fee", '3'],
  ['an awaited import()', "const { fee } = await import('./rules/b.cjs');", 'fee', '3'],
  [
    'an import() that ends while it loads',
    "let fee; import('./rules/b.cjs').then((b) => { fee = b.fee; });",
    'fee',
    '3',
  ],
  ['a variable that it read while it loaded', "const v = process.env['fee'.toUpperCase() + '_RATE'];", 'v', '19'],
  ['a variable that a request reads', '', 'process.env.FEE_RATE', '19'],
  ['a variable with a prefix', "import { env } from 'node:process';", "env['FEE_' + 'rate'.toUpperCase()]", '19'],
  ['the absence of a variable', '', 'process.env.FEE_LIMIT', 'undefined'],
  ['a copy of the environment', 'const env = { ...process.env };', 'env.FEE_RATE', '19'],
])('a stored build keeps %s', async (_, head, expression, expected) => {
  vi.stubEnv('FEE_RATE', '19');
  vi.stubEnv('INVOCATION_ID', 'first');
  const files = { 'a.txt': 'A', 'rules/b.json': '7', 'rules/b.cjs': "'use strict'; exports.fee = 3;" };
  const { directory, origin, record, ask } = await configured({ ...files, 'service.mjs': asking(head, expression) });
  const { right, left } = await record();
  expect([left, ask('b')]).toEqual([undefined, expected]);
  rmSync(directory, { recursive: true });
  unpack(directory, { 'a.txt': 'new', 'b.txt': '' });
  const copy = await replayed(right.build, origin.surroundings, {
    FEE_RATE: '7',
    FEE_LIMIT: '1',
    INVOCATION_ID: 'next',
  });
  expect([copy.ask('b'), copy.inputs.fault]).toEqual([expected, undefined]);
});

it('a locale that loads on demand reaches the first instance, and comes from the text of the start', async () => {
  const { directory, origin, record, ask } = await configured(calendar('Januar'));
  const { build } = (await record()).right;
  const former = (await origin.former.load()).right.latest;
  expect(former.requests.get('ask').apply(0, { x: 'de' })[1]).toBe('January');
  unpack(directory, calendar('Jänner'));
  const copy = await replayed(build, origin.surroundings);
  const formerCopy = await replayed({ ...build, further: undefined }, origin.surroundings);
  expect([ask('de'), copy.ask('de'), copy.ask('xx'), formerCopy.ask('de')]).toEqual([
    'Januar',
    'Januar',
    'January',
    'January',
  ]);
  expect(copy.inputs.fault).toBeUndefined();
});

it('a locale counts for the ID, and the directory does not', async () => {
  const builds = [];
  for (const month of ['Januar', 'Januar', 'Jänner']) builds.push(await configured(calendar(month)));
  expect(builds.map(({ id }) => id === builds[0].id)).toEqual([true, true, false]);
  expect(new Set(builds.map(({ origin }) => origin.former.id)).size).toBe(1);
});

it.each([
  ['a file', fs, "fs.existsSync('/' + x)", /asks for exists \/etc/],
  ['a module', required, 'load(x)', /requires etc/],
  ['a changed variable', '', 'process.env[x]', /variable etc .which has changed/],
  ['a program', "import { execSync } from 'node:child_process';", 'execSync(x)', /uses child_process.execSync/],
])('a request for %s outside the recording is a fault, even if the code catches it', async (_, head, read, fault) => {
  vi.stubEnv('etc', 'first');
  const expression = `(() => { try { return String(${read}); } catch { return 'default'; } })()`;
  const { origin, record } = await configured({ 'service.mjs': asking(head, expression) });
  const copy = await replayed((await record()).right.build, origin.surroundings, { etc: 'next' });
  copy.ask('etc');
  expect(copy.inputs.fault).toMatch(fault);
});

it.each([
  'const env = { ...process.env };',
  'const names = Object.keys(process.env).filter((name) => /^debug_/i.test(name));',
  'const text = JSON.stringify(process.env).length;',
])('%s stores no value of an unnamed variable', async (head) => {
  vi.stubEnv('CLOUD_TOKEN', 'hunter2');
  const { record } = await configured({ 'service.mjs': asking(head, '1') });
  expect(JSON.stringify((await record()).right.build)).not.toContain('hunter2');
});

it.each([
  ['setTimeout(() => {}, 1).unref();', 'uses setTimeout while it loads'],
  ["import { setImmediate } from 'node:timers'; setImmediate(() => {});", 'uses setImmediate'],
  ["import net from 'node:net'; new net.Server();", 'uses net.Server'],
  [`${fs} try { fs.writeFileSync(here('log'), ''); } catch {}`, 'uses fs.writeFileSync'],
  ["import './imports.cjs';", 'uses import() in CommonJS'],
  ["import('./later.mjs');", 'does not await an import()'],
  ["import './cache.cjs';", 'uses require.cache'],
  [`${required} load.extensions['.js'] = load.extensions['.js'];`, 'uses require.extensions'],
  [`${required} Object.assign(load.extensions, { '.min.js': () => {} });`, 'uses require.extensions'],
  ['Array.prototype.polyfilled = function () {};', 'changes Array.prototype.polyfilled'],
  ['const { rate } = globalThis.ofProgram;', 'shares the global variable ofProgram'],
  [`${fs} fs.readFileSync(here('large'));`, '32 MiB'],
])('%s makes a build open', async (head, why) => {
  vi.stubGlobal('ofProgram', { rate: 1 });
  onTestFinished(() => void Reflect.deleteProperty(Array.prototype, 'polyfilled'));
  onTestFinished(() => void Reflect.deleteProperty(extensions, '.min.js'));
  const { record } = await configured({
    'imports.cjs': "'use strict'; import('./later.mjs');",
    // Node finishes an import within a few microtasks, unless the module itself waits.
    'later.mjs': 'for (let i = 0; i < 1000; i++) await 0;',
    'cache.cjs': "'use strict'; require.cache;",
    large: head.includes('large') ? ' '.repeat(buildBytesMax + 1) : '',
    'service.mjs': asking(head, '1'),
  });
  expect((await record()).left).toContain(why);
});

it.each(['a.tpl', 'a'])(
  'a library may register a kind of file, and only the configured code loads %s',
  async (name) => {
    onTestFinished(() => void Reflect.deleteProperty(extensions, '.tpl'));
    const { origin, record, ask } = await configured({
      'node_modules/templates/index.js': `'use strict'; require.extensions['.tpl'] = (module, file) => {
      module.exports = require('node:fs').readFileSync(file, 'utf8').toUpperCase(); };`,
      'mails/a.tpl': 'dear customer',
      'service.mjs': asking(`import 'templates'; ${required}`, "x ? load('./mails/' + x) : 'none'"),
    });
    const { build } = (await record()).right;
    expect(ask(name)).toBe('DEAR CUSTOMER');
    // The next release may not have the library.
    Reflect.deleteProperty(extensions, '.tpl');
    const copy = await replayed(build, origin.surroundings);
    expect([copy.ask(), copy.inputs.fault]).toEqual(['none', undefined]);
    expect(() => copy.ask(name)).toThrow();
    expect(copy.inputs.fault).toMatch(/requires \S*mails\/a/);
  },
);

it('only the time for which a loading copy waits is limited', async () => {
  const enclosure = new Enclosure({ replaced: [], variables: [], pristine: [] });
  const compilesSlowly = () => sleep(20).then(() => enclosure.around(() => 'loaded'));
  expect(await enclosure.loading(compilesSlowly, 1)).toBe('loaded');
  const waits = () => enclosure.around(() => new Promise(() => undefined));
  await expect(enclosure.loading(waits, 1)).rejects.toThrow('its loading does not end');
});

it.each([
  "const require = createRequire(import.meta.url); const set = require('set');",
  "const load = createRequire(import.meta.url); const set = load('set');",
  "const set = createRequire(import.meta.url)('set');",
])('the library in %s counts for the ID, and its ignored writes are looked for', async (head) => {
  const builds = [];
  for (const mode of ['', "'use strict';"])
    builds.push(
      await configured({
        'node_modules/set/index.js': `${mode} module.exports = function (o) { o.n = 1; };`,
        'service.mjs': asking(`import { createRequire } from 'node:module'; ${head}`, '1'),
      }),
    );
  const [sloppy, strict] = builds;
  expect(sloppy.id).not.toBe(strict.id);
  const former = (await sloppy.origin.former.load()).right;
  expect([sloppy.code.configured, strict.code.configured, former].map(({ isSloppy }) => isSloppy)).toEqual([
    true,
    false,
    false,
  ]);
});

it('each copy has its own global variables, and leaves the process as it was', async () => {
  onTestFinished(() => void Reflect.deleteProperty(globalThis, 'shopSettings'));
  const shop = (fee: number) => ({
    'service.mjs': asking(`await null; (globalThis.shopSettings ??= {}).fee = ${fee};`, 'shopSettings.fee'),
  });
  const old = await configured(shop(2));
  const { build } = (await old.record()).right;
  const next = await configured(shop(3));
  const before = [process, setTimeout, console, process.nextTick, process.cwd];
  const copy = await replayed(build, next.origin.surroundings);
  expect([copy.ask(), next.ask(), copy.ask()]).toEqual(['2', '3', '2']);
  expect([process, setTimeout, console, process.nextTick, process.cwd].every((one, i) => one === before[i])).toBe(true);
});

it('a stored copy does not see what the configured code adds to built-in objects', async () => {
  onTestFinished(() => void Reflect.deleteProperty(Array.prototype, 'polyfilled'));
  const old = await configured({ 'service.mjs': asking('', 'typeof [].polyfilled') });
  const { build } = (await old.record()).right;
  const next = await configured({ 'service.mjs': asking('Array.prototype.polyfilled = () => 1;', '[].polyfilled()') });
  expect([(await replayed(build, next.origin.surroundings)).ask(), next.ask()]).toEqual(['undefined', '1']);
});

it.each([
  'setTimeout(write)',
  'Promise.resolve().then(() => setImmediate(write))',
  "fs.promises.writeFile(file, '')",
  "Promise.reject(new Error('unhandled'))",
  "process.on('warning', write)",
])('%s in a request of a stored copy outlives nothing', async (work) => {
  const file = join(scratch(), 'effect');
  const head = `${fs} const file = ${JSON.stringify(file)}; const write = () => fs.writeFileSync(file, '');`;
  const { origin, record } = await configured({ 'service.mjs': asking(head, `(${work}, 'done')`) });
  const copy = await replayed((await record()).right.build, origin.surroundings);
  const listeners = process.listenerCount('warning');
  expect(copy.ask()).toBe('done');
  await sleep(20);
  expect([existsSync(file), copy.inputs.fault, process.listenerCount('warning')]).toEqual([
    false,
    undefined,
    listeners,
  ]);
});

it('a copy of the environment is not replayed with another value of an unnamed variable', async () => {
  vi.stubEnv('FLAG7', 'on');
  const head = "const flags = Object.values({ ...process.env }).filter((value) => value === 'on');";
  const { origin, record } = await configured({ 'service.mjs': asking(head, 'flags.length') });
  const { build } = (await record()).right;
  await expect(replayed(build, origin.surroundings, { FLAG7: 'off' })).rejects.toThrow('FLAG7 (which has changed)');
});

it('every copy gets the exports of a library whose entry re-exports another file', async () => {
  const { origin, ask } = await configured({
    'node_modules/trace/index.js': "'use strict'; module.exports = require('./node.js');",
    'node_modules/trace/node.js': "'use strict'; module.exports = (text) => text + '!';",
    'service.mjs': asking("import trace from 'trace';", 'trace(x)'),
  });
  const second = (await origin.former.load()).right.latest;
  expect([ask('a'), second.requests.get('ask').apply(0, { x: 'a' })[1]]).toEqual(['a!', 'a!']);
});

it.each(["require('./rules.mjs')", "import('./rules.mjs')"])('an edit behind %s changes the ID', async (call) => {
  const ids = [];
  for (const rate of [1, 1, 2]) {
    const { id } = await configured({
      'fees.cjs': `'use strict'; exports.rules = () => ${call};`,
      'rules.mjs': "export { rate } from './rates.mjs';",
      'rates.mjs': `export const rate = ${rate};`,
      'service.mjs': asking("import './fees.cjs';", '1'),
    });
    ids.push(id);
  }
  expect(ids.map((id) => id === ids[0])).toEqual([true, true, false]);
});

it('a recording from another time zone is refused', async () => {
  const { origin, record } = await configured({ 'service.mjs': asking('', '1') });
  const { build } = (await record()).right;
  build.recording.settings['the time zone'] = 'Mars/Olympus';
  await expect(replayed(build, origin.surroundings)).rejects.toThrow('it ran with the time zone Mars/Olympus');
});

it.each([
  ['const a = 1; // one\nf(a);', '/** Note. */\n  const a = 1;\n\n  f( a );', true],
  ["f('// a');", "f('// b');", false],
  ['f(`a b`);', 'f(`a  b`);', false],
  ['() => { return 1; };', '() => { return /*\n*/ 1; };', false],
])('%j and %j differ only in comments: %s', (one, other, isSame) => {
  const digest = (source: string) =>
    textDigest({ exported: 'default', modules: [{ name: 'a.mjs', format: 'module', source, imports: {} }] });
  expect(digest(one) === digest(other)).toBe(isSame);
});
