import { expect, test } from 'vitest';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { type Peer, PeerWatch } from '../../src/node/bootstrap/peer-watch.js';
import { quorumOf } from '../../src/node/bootstrap/quorum.js';
import type { Incarnations } from '../../src/refinement/health.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const members = ['127.0.0.1:1', '127.0.0.1:2', '127.0.0.1:3'].map(endPoint);
const [a, b, c] = members as [EndPoint, EndPoint, EndPoint];

const view = (life: number, configuration: number, ...lives: readonly number[]): Incarnations => ({
  life,
  configuration,
  voters: members.map((address, i) => ({ address, life: lives[i] ?? 0 })),
});

const peer = (address: EndPoint, incarnations?: Incarnations): Peer => ({
  address,
  answers: true,
  isUnderstudy: false,
  ...(incarnations && { incarnations }),
});

const seenBy = (incarnations: Incarnations, ...peers: readonly Peer[]) =>
  quorumOf(a, { members, quorum: 2, incarnations }, peers);

test('new incarnations give no quorum until they are voters', () => {
  const waiting = [peer(b, view(7, 1)), peer(c, view(8, 1))];
  expect(seenBy(view(0, 1), ...waiting)).toEqual({ isReached: false, isLost: true, voters: [a], nonVoters: [b, c] });
  expect(seenBy(view(0, 2, 0, 7), ...waiting)).toMatchObject({ isReached: true, voters: [a, b] });
});

test('a node that lags counts a peer that has become a voter since', () => {
  expect(seenBy(view(0, 1), peer(b, view(7, 2, 0, 7)))).toMatchObject({ isReached: true });
});

test('an outdated node counts neither itself nor another outdated one', () => {
  const peers = [peer(b, view(0, 2, 7)), peer(c, view(0, 3, 7, 8))];
  expect(seenBy(view(0, 1), ...peers)).toMatchObject({ isReached: false, nonVoters: [a, b] });
});

test('a peer of an earlier release counts as the voter, and one that was just asked is not lost yet', () => {
  expect(seenBy(view(0, 2, 0, 7), peer(b))).toMatchObject({ isReached: true });
  expect(seenBy(view(0, 1))).toMatchObject({ isReached: false, isLost: false });
});

test("a watch learns a peer's incarnations, and forgets them once the peer stops reporting any", () => {
  const asking: PeerWatch = new PeerWatch({ sendAside: (_, bytes) => void answering.receive(a, bytes) }, 100, 1);
  const answering: PeerWatch = new PeerWatch({ sendAside: (_, bytes) => void asking.receive(b, bytes) }, 200, 1);
  asking.incarnations = () => view(0, 1);
  answering.incarnations = () => view(7, 1);
  let question = 100;
  const poll = (): Incarnations | undefined => {
    asking.askIncarnations([b]);
    asking.ask([b]);
    const condition = { question: ++question, birth: 1, terms: new Uint8Array(16), missing: [], understudy: null };
    asking.receive(b, bootstrapCodec.encode({ tag: 'condition', ...condition }));
    return asking.peers[0]?.incarnations;
  };
  poll();
  expect(poll()).toEqual(view(7, 1));
  answering.incarnations = () => undefined;
  expect([poll(), poll(), poll()].at(-1)).toBeUndefined();
});
