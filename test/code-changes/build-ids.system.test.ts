/** What counts as a part of a build, and how its requests load further modules. */
import { afterAll, expect, it } from 'vitest';
import { textDigest } from '../../src/operations/builds/tokens.js';
import { forgetUserCode } from '../../src/protocol/purity/user-code.js';
import { asking, configured, unpack } from './recorded.js';

afterAll(() => forgetUserCode());

const calendar = (month: string) => ({
  'node_modules/calendar/package.json': '{"name":"calendar"}',
  'node_modules/calendar/locale/de.js': `'use strict'; require('..').months.de = '${month}';`,
  'node_modules/calendar/index.js': `'use strict'; const load = require; exports.months = {};
    exports.first = (name) => { try { load('./locale/' + name); } catch {} return exports.months[name] ?? 'January'; };`,
  'service.mjs': asking("import { first } from 'calendar';", 'first(x)'),
});

it('a locale that loads on demand reaches the first instance, and comes from the text of the start', async () => {
  const { directory, origin, ask } = await configured(calendar('Januar'));
  const former = (await origin.former.load()).right.latest;
  expect(former.requests.get('ask').apply(0, { x: 'de' })[1]).toBe('January');
  unpack(directory, calendar('Jänner'));
  expect(ask('de')).toBe('Januar');
});

it('a locale counts for the ID, and the directory does not', async () => {
  const builds = [];
  for (const month of ['Januar', 'Januar', 'Jänner']) builds.push(await configured(calendar(month)));
  expect(builds.map(({ id }) => id === builds[0].id)).toEqual([true, true, false]);
  expect(new Set(builds.map(({ origin }) => origin.former.id)).size).toBe(1);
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
