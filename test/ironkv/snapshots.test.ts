/** What a new cluster begins with, from snapshots of hosts that were not taken at one moment. */
import { describe, expect, it } from 'vitest';
import type { Beginning, NodeThen } from '../../src/node/storage/snapshot-parts.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { given, type HostState, initHost, type Peer, unackedKey } from '../../systems/ironkv/protocol/protocol.js';
import { ironkvSnapshots } from '../../systems/ironkv/refinement/snapshots.js';
import { type Configuration, kvConfiguration } from '../../systems/ironkv/shared/configuration.js';
import { delegateOf } from '../../systems/ironkv/shared/delegate.js';
import type { Roster } from '../../systems/ironkv/shared/messages.js';

const hosts = [1, 2, 3].map((port) => endPoint(`127.0.0.1:${port}`));
const was = {
  nodes: hosts.map((address, i) => ({ id: 'abc'[i] as string, address })),
  application: null,
  parameters: {},
};

const configurationWith = (parameters: Readonly<Record<string, number>> = {}): Configuration => {
  const configuration = kvConfiguration(hosts, [], parameters);
  if (E.isLeft(configuration)) throw new Error(configuration.left.join());
  return configuration.right;
};

const hostAt = (index: number, configuration = configurationWith()): HostState =>
  initHost(configuration, hosts[index] as HostState['constants']['me']);

/** A host as it was: `moves` are the ranges that it knew to be handed over, and to whom; its keys are letters. */
const hostWith = (
  index: number,
  keys: string,
  ...moves: readonly (readonly [lo: string, hi: string | null, host: number])[]
): NodeThen<HostState> => {
  const state = hostAt(index);
  const map = moves.reduce((before, [lo, hi, host]) => given(before, { lo, hi }, host), state.map);
  const table = OrderedMap.of([...keys].map((key) => [key, new Uint8Array([index])] as const));
  return { index, state: { ...state, map, table } };
};

const refusal = (...then: readonly NodeThen<HostState>[]): string => refusalWithout([], ...then);

const refusalWithout = (lost: readonly string[], ...then: readonly NodeThen<HostState>[]): string => {
  const made = ironkvSnapshots.restored(hostAt(0), then, was, lost);
  return E.isLeft(made) ? made.left : 'nothing is refused';
};

describe('hosts of a new cluster', () => {
  it('begin without the keys that had expired at the save, and with the remaining TTL of the others', () => {
    const { state } = hostWith(0, 'abcd');
    const ends = state.ends.set('a', 900).set('b', 1030).set('c', 5000);
    const saved = ironkvSnapshots.rebased?.({ ...state, ends }, { lastMs: 1000, elapsedMs: 30 }) as HostState;
    const then = [{ index: 0, state: saved }, hostWith(1, ''), hostWith(2, '')];
    const made = ironkvSnapshots.restored(hostAt(0), then, was, []);
    if (E.isLeft(made)) throw new Error(made.left);
    expect([[...made.right.state.table.keys()], [...made.right.state.ends]]).toEqual([['c', 'd'], [['c', 3970]]]);
  });

  it('start with all keys on the first host', () => {
    const then = [
      hostWith(0, 'ab', ['m', 'p', 1], ['p', null, 2]),
      hostWith(1, 'no', ['m', 'p', 1]),
      hostWith(2, 'xyz', ['p', null, 2]),
    ];
    const made = ironkvSnapshots.restored(hostAt(0), then, was, []);
    if (E.isLeft(made)) throw new Error(made.left);
    const { table, ...rest } = made.right.state;
    expect([...table.keys()].join('')).toBe('abnoxyz');
    expect(rest).toEqual({ ...hostAt(0), table: undefined });
    expect(ironkvSnapshots.restored(hostAt(1), then, was, [])).toEqual(E.right({ state: hostAt(1), staleRanges: [] }));
  });
});

describe('snapshots of hosts', () => {
  it('are refused if one is missing', () => {
    expect(refusal(hostWith(1, ''))).toMatch(/the snapshots of a, c are needed too/);
  });

  it('are refused where a range moved between them, so that none has it', () => {
    const none = hostWith(2, '');
    const after = hostWith(0, 'a', ['m', 'p', 1]);
    const taker = hostWith(1, 'mn', ['m', 'p', 1]);
    expect(refusal(after, hostWith(1, ''), none)).toMatch(/no snapshot contains the key "m".*Save all hosts again/);
    const all = hostWith(0, '', ['', null, 1]);
    expect(refusal(all, hostWith(1, ''), none)).toMatch(/no snapshot contains the key ""/);
    expect(refusal(hostWith(0, '', ['p', null, 1]), hostWith(1, ''), none)).toMatch(/no snapshot contains the key "p"/);
    expect(refusal(after, taker, none)).toBe('nothing is refused');
  });

  it('can omit a permanently lost host and its keys, on request', () => {
    const then = [hostWith(0, 'a', ['m', 'p', 1], ['p', null, 2]), hostWith(2, 'xyz', ['p', null, 2])];
    expect(refusal(...then)).toMatch(
      /the snapshots of b are needed too\. List hosts that are permanently lost in --lose/,
    );
    const made = ironkvSnapshots.restored(hostAt(0), then, was, ['b']);
    if (E.isLeft(made)) throw new Error(made.left);
    expect([...made.right.state.table.keys()].join('')).toBe('axyz');
    expect(made.right.lacks).toBe('every key from "m" up to "p", which only b had');
  });

  it('lose no key in transit between two other hosts, and follow a key that was forwarded', () => {
    // The first gave it to the third, whose snapshot was taken before it came.
    const given = hostWith(0, 'a', ['m', 'p', 2], ['p', null, 1]);
    expect(refusalWithout(['b'], given, hostWith(2, ''))).toMatch(
      /no snapshot contains the key "m".*Save all hosts again/,
    );
    // And here the third gave it to the one that is lost.
    expect(refusalWithout(['b'], given, hostWith(2, '', ['m', null, 1]))).toBe('nothing is refused');
  });

  it('use the order in which hosts joined, whatever the files say, and omit hosts that left', () => {
    const [a, b, c] = hosts as [EndPoint, EndPoint, EndPoint];
    const roster: Roster = {
      version: 4,
      hosts: [a, c, b].map((address) => ({ address, key: '', standing: address === a ? 'left' : 'member' })),
    };
    const saved = (inFile: number, index: number, keys: string): NodeThen<HostState> => {
      const { state } = hostWith(index, keys, ['', 'm', 1], ['m', null, 2]);
      return { index: inFile, state: { ...state, roster } };
    };
    const [ofB, ofC] = [saved(1, 2, 'xy'), saved(2, 1, 'd')];
    const keysAndLack = (then: readonly NodeThen<HostState>[], lost: readonly string[], nodes = was.nodes) =>
      E.map(({ state, lacks }: Beginning<HostState>) => [[...state.table.keys()].join(''), lacks])(
        ironkvSnapshots.restored(hostAt(0), then, { ...was, nodes }, lost),
      );
    expect(keysAndLack([ofB, ofC], [])).toEqual(E.right(['dxy', undefined]));
    expect(refusal(ofB)).toMatch(/the snapshots of c are needed too/);
    expect(keysAndLack([ofB], ['c'])).toEqual(E.right(['xy', 'every key from "" up to "m", which only c had']));
    // No file names it.
    expect(keysAndLack([ofB], [], was.nodes.slice(0, 2))).toEqual(
      E.left(expect.stringContaining(`of ${c} are needed too`)),
    );
    expect(keysAndLack([ofB], [c], was.nodes.slice(0, 2))).toEqual(E.right(['xy', expect.stringContaining(c)]));
  });

  it('are refused if the new cluster could not move a key', () => {
    const then = [hostWith(0, 'a'), hostWith(1, ''), hostWith(2, '')];
    const large = { ...then[0], state: { ...hostAt(0), table: OrderedMap.of([['long', new Uint8Array(2000)]]) } };
    const small = hostAt(0, configurationWith({ valueBytesMax: 1024 }));
    expect(ironkvSnapshots.restored(small, [large as (typeof then)[0], ...then.slice(1)], was, [])).toEqual(
      E.left(expect.stringMatching(/the value of "long" has 2000 bytes: raise valueBytesMax/)),
    );
  });
});

describe('a range that moved', () => {
  type Saved = NodeThen<HostState>;
  const moved = ['m', 'p', 1] as const;
  const piece = delegateOf({
    lo: Buffer.from('m'),
    hi: Buffer.from('p'),
    pairs: [{ key: Buffer.from('o'), value: Uint8Array.of(9) }],
    horizons: [],
    sessions: [],
  });
  const survivor = (host: Saved): Saved => ({ ...host, incomplete: true });
  const withStream = ({ index, state }: Saved, stream: Partial<Peer>, pieceIn?: 'held' | 'unacked'): Saved => {
    const peer = 1 - index;
    const peers = state.peers.set(peer, { ...(state.peers.get(peer) as Peer), ...stream });
    return {
      index,
      state: { ...state, peers, ...(pieceIn && { [pieceIn]: state.held.set(unackedKey(peer, 1), piece) }) },
    };
  };
  const pieces = [{ seqno: 1, takenBack: false }];
  const [owner, idle] = [hostWith(0, 'amn'), hostWith(1, '')];
  const sending = withStream(hostWith(0, 'a', moved), { sent: 1, pieces }, 'unacked');
  const acked = withStream(hostWith(0, 'a', moved), { sent: 1, acked: 1, pieces });
  const done = withStream(hostWith(0, 'a', moved), { sent: 2, acked: 2 });
  const tookBack = withStream(owner, { sent: 1, pieces: [{ seqno: 1, takenBack: true }] }, 'unacked');
  const holding = withStream(idle, { received: 1 }, 'held');
  const taker = withStream(hostWith(1, 'm', moved), { received: 2 });

  // Each key is followed by the host whose value it has, or by 9 for the piece's. A missing range ends with "!".
  it.each<[string, Saved, Saved, string, string]>([
    ['its new owner, without the keys that it deleted', owner, taker, 'a0 m1', ''],
    ['its new owner, if a survivor missed the move', survivor(owner), taker, 'a0 m1', '-m p-'],
    ['the later of two survivors', survivor(owner), survivor(taker), 'a0 m1', '-'],
    ['a piece that has not arrived', sending, survivor(idle), 'a0 o9', ''],
    ['a piece that was acknowledged', survivor(acked), holding, 'a0 o9', '-m p-'],
    ['a piece that a survivor does not know', survivor(owner), holding, 'a0 o9', '-'],
    ['a piece that a survivor still holds', done, survivor(holding), 'a0 o9', 'm-p'],
    ['the host that took it back', survivor(tookBack), holding, 'a0 m0 n0', '-'],
    ['nowhere, if a survivor missed its arrival', done, survivor(idle), 'a0', 'm-p!'],
  ])('is restored from %s', (_, sender, recipient, keys, stale) => {
    const made = ironkvSnapshots.restored(hostAt(0), [sender, recipient, hostWith(2, '')], was, []);
    if (E.isLeft(made)) throw new Error(made.left);
    const { state, staleRanges = [] } = made.right;
    expect([...state.table].map(([key, value]) => `${key}${value[0]}`).join(' ')).toBe(keys);
    expect(staleRanges.map(({ lo, hi, missing }) => `${lo}-${hi ?? ''}${missing ? '!' : ''}`).join(' ')).toBe(stale);
  });
});
