import { describe, expect, it } from 'vitest';
import { E, type EndPoint } from '../../src/protocol/index.js';
import type { Cell, Node } from '../../systems/wormspace/protocol/state.js';
import { emptyCell, withCell } from '../../systems/wormspace/protocol/store.js';
import { invariants } from '../../systems/wormspace/refinement/invariants.js';
import { addressOf, firstSegmentOf } from '../../systems/wormspace/shared/addresses.js';
import type { Call, Result } from '../../systems/wormspace/shared/calls.js';
import { handOver, type Token, unsafeToken } from '../../systems/wormspace/shared/tokens.js';
import { wormspace } from '../../systems/wormspace/system.js';
import { a, b, Cluster, c, p, q } from './cluster.js';

const write = (address: number, value: number, token: Token | null = null): Call => ({
  op: 'write',
  address,
  value: Uint8Array.of(value),
  token,
});
const read = (address: number): Call => ({ op: 'read', address });
const alloc = (segment: number, owner = 0): Call => ({ op: 'alloc', segment, owner: Uint8Array.of(owner) });
const written = (value: number): Result => ({ is: 'written', value: Uint8Array.of(value) });

/** A cluster in which both libraries know that segment 0 is allocated. */
const allocated = (parameters: ConstructorParameters<typeof Cluster>[0] = {}): Cluster => {
  const cluster = new Cluster(parameters);
  for (const library of [p, q]) cluster.call(library, alloc(0));
  return cluster;
};

const tokenOf = (cluster: Cluster, library: EndPoint): Token =>
  (cluster.call(library, { op: 'captureSegment', segment: 0 }) as Extract<Result, { is: 'captured' }>).token;

const storesOf = (cluster: Cluster) => [a, b, c].map((server) => [...cluster.node(server).store.cells]);

describe.each([
  ['Paxos', 0],
  ['a chain', 1],
])('on %s', (_, registers) => {
  it('the first write and the first allocation win', () => {
    const cluster = allocated({ registers });
    expect([cluster.call(p, read(5)), cluster.call(p, write(5, 1)), cluster.call(q, write(5, 2))]).toEqual([
      { is: 'empty' },
      written(1),
      written(1),
    ]);
    expect([cluster.call(p, alloc(1, 7)), cluster.call(q, alloc(1, 8))]).toEqual([written(7), written(7)]);
  });

  it('a refused call changes nothing on the servers', () => {
    const cluster = allocated({ registers, registerBytesMax: 4 });
    const [token, ofOldProcess] = [tokenOf(cluster, p), tokenOf(cluster, q)];
    cluster.call(p, write(1, 1, tokenOf(cluster, p)));
    cluster.call(p, write(2, 1, token));
    cluster.boot(q);
    const before = storesOf(cluster);
    const calls: readonly (readonly [EndPoint, Call, string])[] = [
      [p, write(addressOf(1, 0), 2), 'unallocated'],
      [p, write(addressOf(1, 0), 2, unsafeToken), 'unallocated'],
      [p, read(addressOf(1, 0)), 'unallocated'],
      [p, { op: 'captureSegment', segment: 1 }, 'unallocated'],
      [p, { op: 'write', address: 3, value: new Uint8Array(5), token: null }, 'tooLarge'],
      [p, write(2, 2, token), 'tokenSpent'],
      [q, write(3, 2, ofOldProcess), 'tokenStale'],
      [p, write(3, 2, handOver(token, 3, q)), 'tokenMismatch'],
      [q, write(4, 2, handOver(token, 3, q)), 'tokenMismatch'],
    ];
    for (const [library, call, reason] of calls) expect(cluster.call(library, call)).toEqual({ is: 'refused', reason });
    expect(storesOf(cluster)).toEqual(before);
  });

  it('a library with too many open calls refuses more', () => {
    const cluster = allocated({ registers, registerCallsMax: 1 });
    cluster.start(p, { op: 'listen', address: 0, patient: true });
    expect(cluster.call(p, read(0))).toEqual({ is: 'refused', reason: 'busy' });
  });

  it('a trim frees all lower segments of its space, and leaves one watermark', () => {
    const cluster = allocated({ registers });
    for (const segment of [1, 2, 3, firstSegmentOf(1)]) {
      cluster.call(p, alloc(segment));
      cluster.call(p, write(addressOf(segment, 1023), 1));
    }
    for (const segment of [1, 2]) cluster.call(p, { op: 'trim', segment });
    for (const { store } of [a, b, c].map((server) => cluster.node(server)))
      expect([store.cells.size, store.segments.size, store.watermarks]).toEqual([4, 2, [2]]);
    for (const call of [read(addressOf(2, 0)), write(0, 1), alloc(2)])
      expect(cluster.call(q, call)).toEqual({ is: 'trimmed' });
    expect(cluster.call(q, read(addressOf(firstSegmentOf(1), 1023)))).toEqual(written(1));
  });
});

describe('Paxos', () => {
  it('writes in one round trip with a token, also on another node, and in two without', () => {
    const cluster = allocated();
    const token = tokenOf(cluster, p);
    const delaysOf = (library: EndPoint, call: Call) => cluster.ended(cluster.start(library, call));
    expect(delaysOf(p, write(0, 1, token))).toEqual({ result: written(1), delays: 2 });
    expect(delaysOf(q, write(1, 1, handOver(token, 1, q)))).toEqual({ result: written(1), delays: 2 });
    expect(delaysOf(q, write(2, 1))).toEqual({ result: written(1), delays: 4 });
  });

  it('tells a listener two delays after a write begins', () => {
    const cluster = allocated();
    const listen = cluster.start(q, { op: 'listen', address: 0, patient: true });
    cluster.start(p, write(0, 1, unsafeToken));
    expect(cluster.ended(listen)).toEqual({ result: written(1), delays: 2 });
  });

  it('lets a listener complete a value whose other vote is on a failed server', () => {
    const cluster = allocated();
    cluster.loses = ({ target }) => target === c;
    cluster.call(p, write(0, 1, unsafeToken));
    cluster.loses = () => false;
    cluster.down.add(a);
    expect(cluster.call(q, { op: 'listen', address: 0, patient: true })).toEqual(written(1));
  });

  it("does not use a segment's token for a register that already has a vote", () => {
    const cluster = allocated();
    cluster.call(p, write(3, 1));
    expect(cluster.call(q, write(3, 2, tokenOf(cluster, q)))).toEqual(written(1));
  });

  it('waits for the last server if two values under one ballot could both be chosen', () => {
    const cluster = allocated();
    cluster.loses = ({ target }) => target === a;
    expect(cluster.call(p, write(0, 1, unsafeToken))).toEqual(written(1));
    cluster.loses = () => false;
    expect(cluster.call(q, write(0, 2, unsafeToken))).toEqual({ is: 'unknown' });
    cluster.down.add(c);
    expect(cluster.call(q, read(0))).toEqual({ is: 'unknown' });
    cluster.down.clear();
    expect(cluster.call(q, read(0))).toEqual(written(1));
  });

  it('ignores a library whose configuration lists too few servers', () => {
    const cluster = allocated();
    const node = cluster.node(q);
    cluster.nodes.set(q, { ...node, constants: { ...node.constants, roles: { server: [a] } } });
    expect(cluster.call(q, write(0, 1))).toEqual({ is: 'unknown' });
  });
});

describe('a chain', () => {
  const isMember = (cluster: Cluster, server: EndPoint, members: number): boolean => {
    const { chain, synced } = cluster.node(server).link;
    return chain.members.length === members && synced === chain.epoch && chain.epoch > 1;
  };

  it('keeps every value while each server fails and rejoins in turn', () => {
    const cluster = allocated({ registers: 1, registerPageMax: 1 });
    for (const [round, victim] of [a, b, c, a].entries()) {
      const others = [a, b, c].filter((server) => server !== victim);
      cluster.down.add(victim);
      cluster.runUntil(() => others.every((server) => isMember(cluster, server, 2)));
      expect(cluster.call(p, write(round, round))).toEqual(written(round));
      for (let address = 0; address < round; address++)
        expect(cluster.call(q, read(address))).toEqual(written(address));
      cluster.down.clear();
      cluster.runUntil(() => [a, b, c].every((server) => isMember(cluster, server, 3)));
    }
    // The owner, four values, and the register of the current configuration.
    expect([a, b, c].map((server) => cluster.node(server).store.cells.size)).toEqual([6, 6, 6]);
  });

  it('recovers from a removed server if the only member in sync fails during a state transfer', () => {
    const cluster = allocated({ registers: 1 });
    cluster.down.add(c);
    cluster.runUntil(() => isMember(cluster, b, 2));
    expect(cluster.call(p, write(0, 1))).toEqual(written(1));
    cluster.loses = ({ message }) => message.tag === 'page';
    cluster.down.clear();
    cluster.down.add(a);
    cluster.runUntil(() => cluster.node(c).link.chain.members.join() === '1,2');
    expect(cluster.call(q, read(0))).toEqual({ is: 'unknown' });
    cluster.loses = () => false;
    cluster.down.clear();
    cluster.down.add(b);
    cluster.runUntil(() => isMember(cluster, c, 2));
    expect(cluster.call(q, read(0))).toEqual(written(1));
  });
});

it('refuses a suspicion timeout below two heartbeats', () => {
  const cluster = { nodes: [{ id: 'a', address: a }], application: undefined, parameters: { registerSuspectMs: 150 } };
  expect(wormspace.parts.constants(cluster)).toMatchObject({ left: [expect.stringContaining('at least twice')] });
});

describe('each invariant fails on a broken server', () => {
  const server = new Cluster().node(a);
  const holding = (cell: Partial<Cell>): Node => ({
    ...server,
    store: withCell(server.store, 1, { ...emptyCell, ...cell }),
  });
  const promised = holding({ promised: 2 });
  const { link } = server;

  it.each<[string, Node, Node]>([
    ['a vote is never above the promise', server, holding({ voted: 1 })],
    ['promises and votes never go back', promised, holding({ promised: 1 })],
    [
      'a server stores nothing at or below its watermarks',
      promised,
      { ...promised, store: { ...promised.store, watermarks: [0] } },
    ],
    [
      'servers in the same epoch have the same chain',
      server,
      { ...server, link: { ...link, chain: { ...link.chain, members: [0, 1] } } },
    ],
  ])('%s', (name, before, after) => {
    const cluster = {
      hosts: new Map([
        [a, after],
        [b, { ...server, me: b }],
      ]),
      sent: undefined as never,
      history: {},
    };
    const change = { host: a, before, after, consumed: undefined, sends: [] };
    expect(
      invariants.filter(({ checkChange }) => E.isLeft(checkChange(cluster, change))).map((one) => one.name),
    ).toEqual([name]);
  });
});
