/** Which hosts a simulation may take for good while the members change. */
import { expect, test } from 'vitest';
import { MemberLosses } from '../../src/replication/checks/simulation/losses.js';
import { ironrsmProtocol, type Replica } from '../../systems/ironrsm/protocol/protocol.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import type { Membership } from '../../systems/ironrsm/shared/messages.js';
import { anyRecorder, replicaAt } from '../ironrsm/recorder.js';

const [a, b, c, d] = [replicaAt(0), replicaAt(1), replicaAt(2), replicaAt(3)];
const members = [a, b, c];
const told = { configuration: 1, members, awaited: [], answered: members };
const first = ironrsmProtocol.init({ replicas: members, app: anyRecorder, parameters: defaultParameters }, a);

const having = (change: Partial<Membership>): Replica => {
  const { executor } = first;
  const membership = { ...executor.machine.membership, ...change };
  return { ...first, executor: { ...executor, machine: { ...executor.machine, membership } } };
};

const alone = having({ configuration: 3, members: [{ address: a, key: '', life: 0 }] });

const spared = (losses: MemberLosses, stateOf: Parameters<MemberLosses['canSpare']>[1] = () => first) =>
  [a, b, c, d].filter((host) => !losses.isLost(host) && losses.canSpare(host, stateOf));

test('a minority and any non-member may be lost', () => {
  const losses = new MemberLosses([a, b, c, d]);
  expect(spared(losses)).toEqual([a, b, c, d]);
  losses.lose(a);
  expect(spared(losses)).toEqual([d]);
});

test('no replica is lost while a pending membership change needs it', () => {
  const losses = new MemberLosses([a, b, c, d]);
  losses.ordered(told, { add: null, remove: c });
  expect(spared(losses)).toEqual([c, d]);
  expect(spared(losses, () => having({ configuration: 2 }))).toEqual([a, b, c, d]);
});

test('a joining replica counts as a voting member', () => {
  const awaiting = having({ ...alone.executor.machine.membership, awaited: { address: d, key: '' } });
  expect(spared(new MemberLosses([a, b, c, d]), () => awaiting)).toEqual([b, c]);
});

test('a configuration counts until a surviving replica knows a later configuration', () => {
  const losses = new MemberLosses([a, b, c, d]);
  losses.lose(b);
  expect(spared(losses, (host) => (host === a ? alone : first))).toEqual([c, d]);
  expect(spared(losses, (host) => (host === b ? alone : first))).toEqual([d]);
});
