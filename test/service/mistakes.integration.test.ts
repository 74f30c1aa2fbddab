/** What a request leaves behind in the process does not end a node, or its replay. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { clusterOf, patiently } from './forms.js';
import { beforeEffects } from './releases.js';

const source = `import { E } from 'ironkeel';
const notify = async (text) => { throw new Error('no mail for ' + text); };
const mistakes = {
  rejected: (list) => (notify('ann@example.org'), [...list, 1]),
  timeout: (list) => (setTimeout(() => list.push(0), 1), [...list, 2]),
  exits: (list) => (notify('bob').catch(() => process.exit(1)), list),
  swallowed: (list) => (E.tryCatch(() => list.push(0), String), list),
  dated: (list) => [...list, Date.now()],
};
export const api = service({ name: 'list', init: [], requests: {
  add: { args: { how: S.text(16) }, apply: (list, { how }) => [Object.hasOwn(mistakes, how) ? mistakes[how](list) : list, 'ok'] },
  all: { returns: S.list(S.int(0, 2 ** 50), 9), read: (list) => list },
} });`;

it('a node survives a rejection, a callback that throws or exits, and a hidden write, and keeps what a clock gave', async () => {
  const { serve, kill, ask, nodes } = await clusterOf('application on ironrsm', 1, '', source);
  await serve('a');
  expect([await ask('add rejected'), await ask('add timeout')]).toEqual(['ok', 'ok']);
  expect(await ask('add exits')).toBe('ok');
  expect(await ask('add swallowed')).toContain('in place');
  expect(await ask('add dated')).toBe('ok');
  const all = await ask('all');
  expect(all).toMatch(/^\[1,2,\d{13}\]$/);
  await expect.poll(() => nodes.get('a').stderr, patiently).toMatch(/add started asynchronous work.*pages\.mjs/);
  expect(nodes.get('a').stderr).not.toContain('ann@example.org');
  await kill('a');
  await serve('a');
  expect(await ask('all')).toBe(all);
});

const counters = `import { added, bump } from './counting.cjs';
export const api = service({ name: 'counters', init: { n: 0, byId: OrderedMap.of([['a', { n: 0 }]]) }, requests: {
  add: { apply: (s) => [{ ...added(s), byId: s.byId.update('a', added) }, 'ok'] },
  bump: { apply: (s) => [bump(s), 'ok'] },
  bumpEntry: { apply: (s) => [{ ...s, byId: s.byId.update('a', bump) }, 'ok'] },
  all: { returns: S.list(S.nat, 2), read: (s) => [s.n, s.byId.get('a').n] },
} });`;

it("a write in place in a user's file outside strict mode fails alone, after an upgrade and after a restart", async () => {
  const { bench, serve, kill, ask, nodes } = await clusterOf('application on ironrsm', 1, '', counters);
  bench.file('counting.cjs', 'exports.bump = (o) => (o.n++, o); exports.added = (o) => ({ ...o, n: o.n + 1 });');
  const inPlace = expect.stringContaining('in place');
  const replies = async () => [await ask('bump'), await ask('bumpEntry'), await ask('add'), await ask('all')];
  await serve('a', beforeEffects);
  expect(await ask('add')).toBe('ok');
  await kill('a');
  await serve('a');
  await nodes.get('a').printed('"event":"versionActive","version":10');
  expect(await replies()).toEqual([inPlace, inPlace, 'ok', '[2,2]']);
  nodes.get('a').child.kill('SIGTERM');
  await nodes.get('a').ended;
  await serve('a');
  expect(await replies()).toEqual([inPlace, inPlace, 'ok', '[3,3]']);
});

it("the process's own errors still end it, also after a call was terminated", async () => {
  const url = (path: string): string => JSON.stringify(new URL(`../../dist/src/${path}.js`, import.meta.url));
  const program = `import { asUserCall, containDetachedErrors } from ${url('protocol/purity/detached-errors')};
    import { endsWithin } from ${url('refinement/ends-within')};
    containDetachedErrors();
    endsWithin(20, () => asUserCall('spin', () => { for (;;); }));
    Promise.reject(new Error('a bug of the node'));`;
  const ended = promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  await expect(ended).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('Error: a bug of the node') });
});
