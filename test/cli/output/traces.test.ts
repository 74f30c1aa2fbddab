/** The parts of a trace in the terminal. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { shortNames } from '../../../src/cli/output/traces/short-names.js';
import { stateChanges } from '../../../src/cli/output/traces/state-changes.js';
import { thrownAt } from '../../../src/platform/text/thrown-at.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { stackOf } from '../../../src/spec/error-stack.js';

it('an address keeps its short name, and a real address stays', () => {
  const shorten = shortNames(['10.0.0.2:7000', '10.0.3.1:7000']);
  expect(shorten('10.9.9.9:49153 ["10.0.0.2:7000", "10.0.3.1:7000"]')).toBe('c1 [n2, n3]');
  expect(shorten('"10.9.9.9:49152 waits" 10.9.9.9:49153 "127.0.0.1:7000"')).toBe('"c2 waits" c1 "127.0.0.1:7000"');
});

it('a step shows only what changed, even at the end of a long list', () => {
  const log = Array.from({ length: 500 }, (_, i) => i);
  const votes = PersistentMap.empty<string, number>().set('a', 1).set('b', 2);
  const before = { term: 1, peers: [1, 2], log, slots: log, votes, role: { tag: 'follower' } };
  const changed = { log: [...log, 7], slots: log.with(400, 0), votes: votes.delete('a'), role: { tag: 'leader' } };
  expect(stateChanges(before, { ...before, peers: [1, 2], ...changed })).toEqual([
    'log += 7',
    'slots[400] = 0',
    'votes["a"] is removed',
    'role = leader',
  ]);
});

const thirty = Array.from({ length: 30 }, (_, i) => [`key${i}`, i] as const);

it.each([
  ['map', PersistentMap.of(thirty), PersistentMap.empty(), '30 removed'],
  ['object', {}, Object.fromEntries(thirty), '30 added'],
  ['list', thirty, thirty.map(([key]) => [key, -1]), '30 changed'],
])('many changes of a %s take one line, and hide no other field', (_, before, after, count) => {
  const stateOf = (entries: unknown, status: string) => ({ state: { entries, votes: { a: status }, status } });
  expect(stateChanges(stateOf(before, 'old'), stateOf(after, 'new'), 12)).toEqual([
    'state.votes.a = "new"',
    'state.status = "new"',
    `state.entries: ${count}`,
  ]);
});

it('a changed field is shown among many others, whether those changed or were removed', () => {
  const before = { ...Object.fromEntries(thirty), status: 'old' };
  const others = Object.fromEntries(thirty.map(([key]) => [key, -1]));
  expect(stateChanges(before, { status: 'new' }, 12)).toEqual(['status = "new"', 'state: 30 removed']);
  expect(stateChanges(before, { ...others, status: 'new' }, 12)).toContain('status = "new"');
});

it("an exception is placed in the system's own code, where its cause was thrown", () => {
  const frame = (file: string, line: number): string =>
    `\n    at f (${pathToFileURL(join(process.cwd(), file)).href}?apart=1:${line}:3)`;
  const inLibraries = `Error: no${frame('dist/src/spec/nat.js', 1)}${frame('node_modules/a/index.js', 2)}`;
  const cause = Object.assign(new Error('no'), { stack: inLibraries + frame('my (old) app/system.ts', 9) });
  expect(thrownAt(stackOf(new Error('wrapped', { cause })))).toBe('my (old) app/system.ts:9');
  expect(thrownAt(`Error: no${frame('dist/src/spec/nat.js', 1)}`)).toBeUndefined();
});
