/** How a client finds the leader of a group, without sockets or timers. */
import { expect, it } from 'vitest';
import { GroupRouter } from '../../src/client/group-router.js';
import type { GroupStatus } from '../../src/network/codec/group-schema.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { groupAddress } from '../../src/spec/groups.js';

const node = (id: string): EndPoint => endPoint(`${id}.test:1`);
const members = (ids: string, key = '') => [...ids].map((id) => ({ address: node(id), key }));
const [g1, g2] = [groupAddress('g1'), groupAddress('g2')];

const routing = (groups: Readonly<Record<string, string>> = { g1: 'abc' }) => {
  const events: string[] = [];
  const announced: string[] = [];
  const router = new GroupRouter<string>(
    Object.fromEntries(Object.entries(groups).map(([name, ids]) => [name, [...ids].map(node)])),
    {
      send: (member, message) => events.push(`${message} to ${member[0]}`),
      ask: (member) => events.push(`ask ${member[0]}`),
      know: (member, key) => events.push(`${member[0]} has ${key}`),
      bytesOf: (message) => (message === 'large' ? 1 << 20 : 1),
      announce: (member, bytes) => announced.push(`${bytes} to ${member[0]}`),
    },
  );
  const report = (from: string, term: number, leader: string | null, more: Partial<GroupStatus> = {}): void => {
    const status = { group: 'g1', configuration: 0, members: members('abc'), learners: [], groups: [], ...more };
    const led = { term, leader: leader === null ? null : node(leader) };
    router.onStatus(node(from), { tag: 'groupStatus', nonce: 1, life: 0, ...led, ...status }, 0);
  };
  return { router, report, announced, taken: () => events.splice(0) };
};

/** A router that has found the leader b of g1, and has had a reply. */
const settled = (groups?: Readonly<Record<string, string>>) => {
  const made = routing(groups);
  made.router.send(g1, 'first', 0);
  made.report('a', 1, 'b');
  made.router.sourceOf(node('b'));
  made.taken();
  return made;
};

it('tries the first member, asks all for the leader, and sends the message there', () => {
  const { router, report, taken } = routing();
  router.send(g1, 'set', 0);
  expect(taken()).toEqual(['set to a', 'ask a', 'ask b', 'ask c']);
  report('a', 1, 'b');
  report('c', 1, 'b');
  expect(taken()).toEqual(['set to b']);
  expect([router.sourceOf(node('b')), router.sourceOf(node('x')), router.wakeAtMs]).toEqual([g1, node('x'), Infinity]);
});

it('repeats only the unanswered messages, in order, as soon as a new leader is known', () => {
  const { router, report, taken } = settled();
  router.send(g1, 'one', 1000);
  router.send(g1, 'two', 1001);
  expect([taken(), router.wakeAtMs]).toEqual([['one to b', 'two to b'], 1100]);
  router.onTime(1100);
  expect(taken()).toEqual(['ask a', 'ask b', 'ask c']);
  report('a', 1, 'b');
  report('c', 2, null);
  expect(taken()).toEqual([]);
  report('a', 2, 'c');
  expect(taken()).toEqual(['one to c', 'two to c']);
});

it('does not follow a deposed leader back', () => {
  const { router, report, taken } = settled();
  report('a', 2, 'c');
  report('b', 1, 'b');
  router.send(g1, 'get', 1);
  expect(taken()).toEqual(['get to c']);
});

it('repeats a message to a leader that dropped it and was elected again', () => {
  const { router, report, taken } = settled();
  router.send(g1, 'set', 1);
  report('b', 1, null);
  router.send(g1, 'get', 2);
  expect(taken()).toEqual(['set to b']);
  report('b', 2, 'b');
  expect(taken()).toEqual(['set to b', 'get to b']);
});

it('follows lower terms after the cluster was bootstrapped again', () => {
  const { router, report, taken } = settled();
  report('a', 9, 'c');
  router.reset();
  report('a', 1, 'a');
  router.send(g1, 'get', 1);
  expect(taken()).toEqual(['get to a']);
});

it('ignores the status of an unknown node', () => {
  const { router, report, taken } = settled();
  report('x', 5, 'x', { configuration: 7, members: members('x', 'forged') });
  router.send(g1, 'get', 1);
  expect(taken()).toEqual(['get to b']);
});

it('learns the members and keys of a new group from the others', () => {
  const { router, report, taken } = settled();
  router.send(g2, 'open', 1);
  expect(taken()).toEqual(['ask a', 'ask b', 'ask c']);
  report('a', 1, 'b', { groups: [{ group: 'g2', configuration: 4, members: members('d', 'key') }] });
  expect(taken()).toEqual(['d has key', 'ask d']);
  report('d', 1, 'd', { group: 'g2', configuration: 4, members: members('d', 'key') });
  expect([taken(), router.sourceOf(node('d'))]).toEqual([['open to d'], g2]);
});

it('asks another group once all members that it knows stay silent', () => {
  const { router, taken } = settled({ g1: 'abc', g2: 'd' });
  router.send(g1, 'get', 0);
  for (const nowMs of [100, 200, 300]) router.onTime(nowMs);
  expect(taken()).not.toContain('ask d');
  router.onTime(400);
  expect(taken()).toContain('ask d');
});

it('keeps a bounded number of bytes, and stops asking after the client has given up', () => {
  const { router, report, taken } = settled();
  for (const message of ['large', 'small']) router.send(g1, message, 0);
  taken();
  report('a', 2, 'c');
  expect(taken()).toEqual(['large to c']);
  router.onTime(3001);
  expect([taken(), router.wakeAtMs]).toEqual([[], Infinity]);
});

it('announces a large message to the followers of each leader that gets it', () => {
  const { router, report, announced } = settled();
  router.send(g1, 'large', 1000);
  router.send(g1, 'small', 1000);
  report('c', 2, 'c');
  expect(announced).toEqual([...'acab'].map((id) => `1048576 to ${id}`));
});
