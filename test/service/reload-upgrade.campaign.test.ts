/** A service of release 0.8.0 that holds each value which a reload changed, and is upgraded under writes. */
import { expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { clusterOf, patiently } from './forms.js';

const source = `const none = { id: 0 };
const awkward = () => {
  const job = { id: 1 };
  const block = Uint8Array.of(1, 2, 3, 4);
  return { job, queue: [job], none, zero: -0, tail: block.subarray(2), buffer: Buffer.from('hi'),
    words: Object.assign(Object.create(null), { a: 1 }), seats: Object.assign([], { 2: 'taken' }),
    match: 'ab'.match(/(?<first>a)/), hidden: Object.defineProperty({ shown: 1 }, 'secret', { value: 2 }) };
};
const described = (v) => v === null ? '' : [v.job === v.queue[0], v.none === none, 1 / v.zero, v.tail.byteOffset, v.buffer,
  'constructor' in v.words, v.words.a, Object.keys(v.seats), v.match, v.match.groups, v.hidden.shown, v.hidden.secret].join(' ');
export const api = service({ name: 'pages', init: { count: 0, values: null, seen: '' }, requests: {
  store: { apply: (s) => [{ ...s, values: awkward() }, 'ok'] },
  add: { apply: (s) => [{ ...s, count: s.count + 1 }, 'ok'] },
  look: { returns: S.text(200), apply: (s) => [{ ...s, seen: described(s.values) }, described(s.values)] },
  count: { returns: S.nat, read: (s) => s.count },
} });`;

const reloaded = 'false false Infinity 0 104,105 true 1 0,1,2 a,a  1';

it.skipIf(whyNoBuild(releases['0.8.0']) !== undefined).each([
  ['application on ironrsm', 3, 9],
  ['application on raft', 3, 9],
  ['raft', 3, 6],
  ['primaryBackup', 2, 6],
  ['handlers', 2, 6],
] as const)('as %s, all replicas see the same values from the switch on', async (form, size, version) => {
  const { ids, nodes, serve, kill, ask } = await clusterOf(form, size, '', source);
  await serve(ids, [], { program: earlierBuild(releases['0.8.0']).bin });
  const writes = { acknowledged: 0, isOver: false };
  const writing = (async () => {
    for (; !writes.isOver; writes.acknowledged++) expect(await ask('add')).toBe('ok');
  })();
  for (const id of ids) {
    // The node that restarts last reloads these values, and the others hold them in memory at the switch.
    expect(await ask('store')).toBe('ok');
    nodes.get(id).child.kill('SIGTERM');
    await nodes.get(id).ended;
    await serve(id);
  }
  for (const node of nodes.values())
    await expect.poll(() => node.stderr, patiently).toMatch(new RegExp(`versionActive.*"version":${version}`));
  expect(await ask('look')).toBe(reloaded);
  expect(await ask('store')).toContain('state.values.match has the extra');
  writes.isOver = true;
  await writing;
  for (const { child, stderr } of nodes.values()) {
    expect(child.exitCode, stderr).toBeNull();
    expect(stderr).not.toMatch(/"event":"(violation|diverge)/);
  }
  await kill(ids);
  await serve(ids);
  expect([await ask('look'), await ask('count')]).toEqual([reloaded, `${writes.acknowledged}`]);
});
