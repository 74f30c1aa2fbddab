/** Revocation of keys on a simulated network, and the aliases of administrators. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { KeyRing } from '../../src/network/encryption/key-ring.js';
import { MemberKeys, removalGraceMs } from '../../src/network/encryption/member-keys.js';
import { aliasTable } from '../../src/operations/admin/access/alias-table.js';
import { RemovalWatch } from '../../src/operations/admin/access/removal-watch.js';
import { removedNodesFile } from '../../src/operations/admin/access/removed-nodes-file.js';
import { maySeeUserData } from '../../src/operations/admin/reports/report-server.js';
import type { NodeHealth } from '../../src/refinement/health.js';
import { administratorAliases } from '../../src/spec/administrator-aliases.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { keyPair, keysOf } from '../network/encryption/keys.js';
import { blobCodec, calm, LossyNetwork } from '../network/lossy-network.js';

const at = (i: number): EndPoint => endPoint(`10.0.0.${i}:1`);
const [a, b, c, elsewhere] = [at(1), at(2), at(3), at(9)];
const textOf = (name: string): string => keyPair(name).publicKey.toString('base64');
const ringWith = (keyOfC: string): KeyRing => ({
  members: new Map([
    [a, textOf(a)],
    [b, textOf(b)],
    [c, textOf(keyOfC)],
  ]),
  administrators: { from: new Set(), keys: new Set() },
  clients: new Set(),
});
const acceptsAtC = (keys: MemberKeys, name: string): boolean =>
  keys.forTransport.objectionTo?.(c, keyPair(name).publicKey) === undefined;
const withoutC = { current: [a, b], removed: [c] };

/** Node a, with two open channels under the key of c: one from its address, and one from elsewhere. */
const connected = async () => {
  const network = new LossyNetwork(1, calm);
  const keys = new MemberKeys({ ...ringWith(c), own: keyPair(a) });
  keys.follow({ current: [a, b, c], removed: [] }, 0);
  const node = await network.open(a, { keys: keys.forTransport });
  const open = (source: EndPoint) => network.open(source, { keys: keysOf([a], source, { own: keyPair(c) }) });
  const senders = [await open(c), await open(elsewhere)];
  const accepted = (): readonly EndPoint[] =>
    senders.flatMap((sender) => {
      sender.send(a, blobCodec.encode({ tag: 'blob', bytes: Buffer.from('x') }));
      sender.flush();
      network.run(2000);
      return node.inbox.shift()?.packet.source ?? [];
    });
  expect(accepted()).toEqual([c, elsewhere]);
  return { keys, accepted };
};

test('a removed node loses the rights of a client at once, and its address after the grace period', async () => {
  const { keys, accepted } = await connected();
  const readsReports = () => maySeeUserData({ nodes: [], keys: keys.ring }, c, textOf(c));
  expect(readsReports()).toBe(true);
  keys.follow(withoutC, 0);
  expect([accepted(), readsReports()]).toEqual([[c], false]);
  keys.follow(withoutC, removalGraceMs);
  expect([accepted(), accepted()]).toEqual([[], []]);
  keys.follow({ current: [a, b, c], removed: [] }, removalGraceMs);
  expect(acceptsAtC(keys, c)).toBe(true);
});

test('a replaced key stops working, although the log still names it', async () => {
  const { keys, accepted } = await connected();
  keys.replace(ringWith('new'));
  keys.forTransport.know(c, textOf(c));
  expect([accepted(), accepted(), acceptsAtC(keys, 'new')]).toEqual([[], [], true]);
  expect(keys.forClients.members.get(c)).toBe(textOf('new'));
});

test('a restart gives a removed key no grace, and a new key at its address is accepted', () => {
  const keys = new MemberKeys(ringWith(c));
  keys.follow(withoutC, 0);
  expect(acceptsAtC(keys, c)).toBe(false);
  keys.replace(ringWith('new'));
  expect([acceptsAtC(keys, c), acceptsAtC(keys, 'new')]).toEqual([false, true]);
});

test.each([
  [1, false],
  [3, true],
])('a peer that has c in configuration %i overrides its removal in 2: %s', (configuration, isAccepted) => {
  const watches = new Map<EndPoint, RemovalWatch>();
  const nodeAt = (me: EndPoint, health: Partial<NodeHealth>): MemberKeys => {
    const keys = new MemberKeys(ringWith(c));
    watches.set(
      me,
      new RemovalWatch({
        me,
        founders: [a, b, c],
        listed: () => [a, b, c],
        keys,
        health: () => ({ ...health, owed: 0, figures: {} }),
        nowMs: () => 0,
        send: (to, message) => watches.get(to)?.receive(me, message),
      }),
    );
    watches.get(me)?.look();
    return keys;
  };
  const keys = nodeAt(a, { members: [a, b], removed: [c], configuration: 2 });
  nodeAt(b, { members: [a, b, c], removed: [], configuration });
  expect(acceptsAtC(keys, c)).toBe(false);
  for (let i = 0; i < 2; i++) watches.get(a)?.look();
  expect(acceptsAtC(keys, c)).toBe(isAccepted);
});

/** Node a is one group, and b another. The node c has joined the group of b at some time. */
const twoGroups = () => {
  const watches = new Map<EndPoint, RemovalWatch>();
  const start = (me: EndPoint, health: Partial<NodeHealth>, directory?: string) => {
    const keys = new MemberKeys(ringWith(c));
    const watch = new RemovalWatch({
      me,
      founders: [a, b],
      listed: () => [a, b, c],
      keys,
      health: () => ({ members: [me], removed: [], clusterNodes: [a, b], ...health, owed: 0, figures: {} }),
      nowMs: () => 0,
      send: (to, message) => watches.get(to)?.receive(me, message),
    });
    watches.set(me, watch);
    if (directory !== undefined) watch.keepIn(removedNodesFile(directory));
    watch.look();
    return { watch, acceptsC: () => acceptsAtC(keys, c) };
  };
  return start;
};

test('the key of a node that another group has removed stays revoked after a restart, until it is added again', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-removed-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const start = twoGroups();
  const health = { clusterNodes: [a, b, c] };
  const { watch } = start(a, health, directory);
  health.clusterNodes = [a, b];
  watch.look();
  expect(start(a, {}, directory).acceptsC()).toBe(false);
  expect(start(a, { clusterNodes: [a, b, c] }, directory).acceptsC()).toBe(true);
  expect(removedNodesFile(directory).recall()).toEqual([]);
});

test.each([
  [[c], false],
  [[], true],
])('a node that has missed the removals %j asks the other group, and accepts c: %s', (removed, isAccepted) => {
  const start = twoGroups();
  start(b, { removed });
  expect(start(a, {}).acceptsC()).toBe(isAccepted);
});

test('no report revokes the key of a member, and a node that is no member revokes nothing', () => {
  const start = twoGroups();
  const withMember = start(a, { clusterNodes: [a, b, c] });
  withMember.watch.receive(b, { tag: 'removed', node: c });
  const withOutsider = start(a, {});
  withOutsider.watch.receive(c, { tag: 'removed', node: c });
  expect([withMember.acceptsC(), withOutsider.acceptsC()]).toEqual([true, true]);
});

test('each added administrator has its own alias, and removed ones and forged aliases are blocked', () => {
  const added = administratorAliases.map((_, i) => at(10 + i));
  const { sources, targets } = aliasTable([a, b], [a, ...added]) ?? expect.unreachable();
  expect(added.map((address) => targets.get(sources.get(address) as EndPoint))).toEqual(added);
  expect(sources.has(a)).toBe(false);
  for (const blocked of [b, ...administratorAliases]) expect(sources.get(blocked)).toBeNull();
  expect(aliasTable([], [a, ...added])).toBeUndefined();
});
