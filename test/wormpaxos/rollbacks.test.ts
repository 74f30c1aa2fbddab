/** A rollback takes effect only at the position that it names, which may be another replica's turn. */
import { expect, it } from 'vitest';
import { E, endPoint, O, versionSource } from '../../src/index.js';
import { counter } from '../../src/replication/index.js';
import { batchIn } from '../../src/replication/protocol/machine.js';
import { rollbackIn, rollbackRequest } from '../../src/replication/shared/verdicts.js';
import { verdictVersion } from '../../src/spec/result-history.js';
import { wormpaxos } from '../../systems/wormpaxos/index.js';
import { paxosProtocol } from '../../systems/wormpaxos/protocol.js';
import { defaultParameters, policies } from '../../systems/wormpaxos/shared.js';

const replicas = [1, 2, 3].map((host) => endPoint(`10.0.0.${host}:7000`));
const parameters = { ...defaultParameters, leadership: policies.indexOf('rotating') };
const [tickMs, offerMs, disputeMs, runMs] = [5, 100, 3000, 5000];

/** The registers are ideal. A write out of turn takes longer, so it loses a race with the position's owner. */
const rollsBack = (running, deciders, writers): boolean => {
  const states = running.map((i) => paxosProtocol.init({ replicas, app: counter, parameters }, replicas[i]));
  const registers = new Map();
  let [network, nowMs, isDone] = [[], 0, false];
  const attempt = (i, name, packet?) => {
    const [step] = paxosProtocol.stepsFor(name, states[i], packet, nowMs);
    const next = step && O.toUndefined(paxosProtocol.step(states[i], step));
    if (next === undefined) return false;
    const { decided, opsComplete } = states[i].executor;
    if (name === 'execute') isDone ||= batchIn(decided.batch).requests.some((r) => rollbackIn(r)?.opn === opsComplete);
    states[i] = next.state;
    for (const sent of next.sends) network.push([sent, nowMs + (sent.message.call?.token === null ? 4 : 1) * tickMs]);
    return true;
  };
  const deliver = ({ source, target, message }) => {
    const i = running.indexOf(replicas.indexOf(target));
    if (i >= 0 && message.tag !== 'registerCall') attempt(i, 'process', { source, target, message });
    if (message.call?.op !== 'write') return;
    const result = { is: 'written', value: registers.getOrInsert(message.call.address, message.call.value) };
    deliver({ source, target, message: { tag: 'registerReturn', id: message.id, result } });
  };
  const offer = (i, message, source = versionSource) => deliver({ source, target: replicas[i], message });

  offer(0, { tag: 'upgrade', version: verdictVersion });
  for (; nowMs < runMs && !isDone; nowMs += tickMs) {
    const due = network.filter(([, dueMs]) => dueMs <= nowMs);
    network = network.filter(([, dueMs]) => dueMs > nowMs);
    for (const [packet] of due) deliver(packet);
    if (nowMs === disputeMs - 1000)
      for (const i of writers) offer(i, { tag: 'open', token: i, ordered: false, opener: '' }, endPoint('10.0.0.9:1'));
    if (nowMs >= disputeMs && nowMs % offerMs === 0)
      for (const i of deciders)
        offer(i, rollbackRequest({ opn: states[i].executor.opsComplete, position: 1, digest: 0 }));
    for (const i of states.keys()) while (paxosProtocol.namesFor(undefined).some((name) => attempt(i, name)));
  }
  return isDone;
};

it.each([
  ['all replicas decide it', [0, 1, 2], [0, 1, 2]],
  ['one replica is down', [0, 1], [0, 1]],
  ['one replica lags, and does not decide it', [0, 1, 2], [0, 1]],
  ['only one replica decides it', [0, 1, 2], [1]],
  ['one replica is down, and only one decides it', [0, 1], [0]],
])('with rotating leadership, a rollback takes effect if %s', (_, running, deciders) => {
  // The last writer determines whose turn is next.
  for (const writer of running) expect(rollsBack(running, deciders, [writer]), `after ${writer}`).toBe(true);
});

it("the node of a stack takes an operator's rollback from the upper layer's administrators", () => {
  const nodes = replicas.map((address, i) => ({ id: `r${i}`, address }));
  const administrators = [endPoint('10.0.0.9:7000')];
  const { constants, versions } = wormpaxos.parts;
  const both = E.toUnion(constants({ nodes, application: 'kv', parameters: {}, administrators }));
  expect(versions.switchover.results.administrators(both)).toEqual(administrators);
});
