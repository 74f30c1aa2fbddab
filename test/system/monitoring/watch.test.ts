import { describe, expect, it } from 'vitest';
import type { Peer } from '../../../src/node/bootstrap/peer-watch.js';
import type { ServedNode } from '../../../src/operations/real-node/serve.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { NodeWatch } from '../../../src/tools/status/watch.js';

const [a, b] = ['127.0.0.1:1', '127.0.0.1:2'].map(endPoint) as [never, never];
const names = new Map([
  [a, 'a'],
  [b, 'b'],
]);

/** What a node's log says while its health goes through `states`, one for each look. */
const told = (...states: readonly { readonly health?: Partial<NodeHealth>; readonly peers?: readonly Peer[] }[]) => {
  const lines: unknown[] = [];
  let at = 0;
  let questions = 0;
  const node = {
    askPeers: () => questions++,
    observed: () => {
      const { health = {}, peers = [] } = states[at++] ?? {};
      return { health: { owed: 0, figures: {}, ...health }, peers, isUnderstudy: false };
    },
  } as unknown as ServedNode;
  const watch = new NodeWatch(
    node,
    (_level, event, fields) => lines.push([event, { ...fields, message: undefined }]),
    (address) => names.get(address as never) ?? '',
    a,
  );
  for (let look = 1; look < states.length; look++) watch.look();
  watch.end();
  expect(questions).toBeGreaterThan(0);
  return lines;
};

const peer = (answers: boolean): Peer => ({ address: b, answers, isUnderstudy: false });

describe('the log of a node has one line', () => {
  it('for each change of leader, and none for the first', () => {
    const inView = (view: string, address: never) => ({ health: { leader: { view, address } } });
    expect(told(inView('1.1.0', a), inView('1.1.0', a), inView('1.1.1', b), inView('1.2.0', a))).toEqual([
      ['leader', { leader: 'b', view: '1.1.1' }],
      ['leader', { leader: 'a', view: '1.2.0' }],
    ]);
  });

  it('for the winner of an election that it saw in progress', () => {
    const inView = (view: string, address?: never) => ({ health: { leader: { view, address } } });
    expect(told(inView('1', a), inView('2'), inView('2'), inView('2', b), inView('2'), inView('2', b))).toEqual([
      ['leader', { leader: undefined, view: '2' }],
      ['leader', { leader: 'b', view: '2' }],
    ]);
  });

  it('for a peer that is lost, and one when it is back', () => {
    expect(
      told({}, { peers: [peer(true)] }, { peers: [peer(false)] }, { peers: [peer(false)] }, { peers: [peer(true)] }),
    ).toEqual([
      ['peerLost', { peer: 'b' }],
      ['peerBack', { peer: 'b' }],
    ]);
  });

  it.each([undefined, b])('for a lasting lack of a leader, unknown or silent, if the node needs one: %s', (address) => {
    const events = (looks: number, needsLeader: boolean) =>
      told(...Array(looks).fill({ health: { needsLeader, leader: { view: '1', address } }, peers: [peer(false)] }), {
        health: { needsLeader, leader: { view: '1', address: a } },
      })
        .map((line) => String((line as unknown[])[0]))
        .filter((event) => event.startsWith('leader'));
    expect([events(20, true), events(40, false), events(40, true)]).toEqual([[], [], ['leaderLost', 'leaderBack']]);
  });

  it.each([peer(false), { ...peer(true), isWaiting: true }])('for a lasting loss of the quorum: %j', (absent) => {
    const health = { members: [a, b], quorum: 2 };
    const events = (looks: number) =>
      told(...Array(looks).fill({ health, peers: [absent] }), { health, peers: [peer(true)] })
        .map(([event]) => event)
        .filter((event) => event.startsWith('quorum'));
    expect([events(10), events(30)]).toEqual([[], ['quorumLost', 'quorumBack']]);
  });

  it('when it starts to catch up, and one when it has caught up', () => {
    expect(told({}, { health: { behind: 70 } }, { health: { behind: 9 } }, {})).toEqual([
      ['catchUpBegun', { behind: 70 }],
      ['catchUpEnded', {}],
    ]);
  });

  it('for sessions that expired while clients used them', () => {
    const missed = (sessionsMissed: number) => ({ health: { sessionsMissed } });
    expect(told(missed(1), missed(1), missed(4))).toEqual([['sessionExpired', { requests: 3 }]]);
  });
});
