/** The loader gives steps an extra run only for a user's own code, and `check` and a node name the file. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
  const libraries = {
    sloppy: 'exports.a = 1;',
    strict: "'use strict'; // It does not catch.\nmodule.exports = require('./inner.js');",
    lazy: "'use strict'; exports.later = () => require('sloppy');",
    catching: "'use strict'; exports.quietly = (f) => { try { f(); } catch {} };",
  };
  for (const [name, source] of Object.entries(libraries)) {
    mkdirSync(join(bench.folder, 'node_modules', name), { recursive: true });
    bench.file(`node_modules/${name}/index.js`, source);
    bench.file(`node_modules/${name}/inner.js`, "'use strict'; exports.a = 1;");
  }
});
afterEach(() => bench.clean());

const system = (prelude: string): string => `${prelude}
  import { types } from 'node:util';
  import { actionsOf, defineSystem, protocolOf, S, service } from 'ironkeel';
  const api = service({ name: 'echo', init: 0, requests: { get: { returns: S.nat, read: (n) => n } } });
  let hasSeenView = false;
  process.on('exit', () => console.error(hasSeenView ? 'ran on a view' : 'never ran on a view'));
  const protocol = protocolOf('echo', (_, me) => ({ me }), {
    get: actionsOf().on('get', (s, { source, message: { seqno } }) => {
      hasSeenView ||= types.isProxy(s);
      return { state: s, sends: [{ source: s.me, target: source, message: { tag: 'getReply', seqno, result: 0 } }] };
    }),
  });
  export default defineSystem({ nodes: [1, 1], api, protocol, schema: api.messages, fixed: ['me'] });`;

const required = (name: string): string =>
  `import { createRequire } from 'node:module'; createRequire(import.meta.url)('${name}');`;

it.each([
  ["import 'strict'; // A slow node can catch up.", 'never ran on a view'],
  ["import 'lazy';", 'ran on a view'],
  ...campaignOnly([required('sloppy'), 'ran on a view'], [required('catching'), 'ran on a view']),
])('an action in a TypeScript file that starts with %s %s', async (prelude, outcome) => {
  const { stderr } = await bench.start('explore', bench.file('system.ts', system(prelude)), '--workers', '1').ended;
  expect(stderr.split('\n')).toContain(outcome);
});

it('check and a node name the line with a catch', async () => {
  const file = bench.file('system.ts', system('\ntry { JSON.parse("1"); } catch {}'));
  const { stdout } = await bench.start('check', file, '--seconds', '1', '--json').ended;
  expect(lastJson(stdout).warnings).toContainEqual(expect.stringContaining('system.ts:2 has a catch'));
  const node = await bench.serve(await bench.cluster(1, `system: ${file}\n`), 'a');
  expect(node.stderr).toMatch(/"event":"extraRun".*system\.ts:2 has a catch/);
});
