/** When a node with `--auto-join` leaves the bootstrap. */
import { expect, it } from 'vitest';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { ClusterSearch } from '../../src/node/bootstrap/cluster-search.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';

const me = endPoint('127.0.0.1:1');
const peer = endPoint('127.0.0.1:2');
const usual = { source: peer, question: 7, birth: 5, periods: 50, reason: undefined };

it.each([
  ['a peer keeps reporting a cluster', {}, ['found']],
  ['many reports arrive in one period', { periods: 1 }, []],
  ['the peers have no cluster', { birth: 0 }, []],
  ['the reports answer another question', { question: 8 }, []],
  ['an unlisted node reports', { source: endPoint('127.0.0.1:3') }, []],
  ['the record lists another incarnation', { reason: 'FORGOTTEN', periods: 0 }, ['found']],
  ['a running cluster has other settings', { reason: 'DIFFERENT_TERMS', periods: 1 }, ['found']],
  ['waiting peers have other settings', { reason: 'DIFFERENT_TERMS', birth: 0 }, ['DIFFERENT_TERMS']],
  ['the cluster has another wire version', { reason: 'OTHER_WIRE' }, ['OTHER_WIRE']],
] as const)('if %s (%j), the outcome is %j', (_, given, expected) => {
  const { source, question, birth, periods, reason } = { ...usual, ...given };
  const time = new VirtualTime();
  const outcomes: string[] = [];
  const search = new ClusterSearch({
    contacts: [me, peer],
    transport: { me, sendAside: () => undefined },
    time: { nowMs: () => time.nowMs, at: (timeMs, run) => time.at(timeMs, run) },
    askPeriodMs: 100,
    question: usual.question,
    onFound: () => outcomes.push('found'),
    onRefused: (refusal) => outcomes.push(refusal.reason),
  });
  const terms = new Uint8Array(16);
  const report = bootstrapCodec.encode({ tag: 'condition', question, birth, terms, missing: [], understudy: null });
  search.start();
  if (reason !== undefined) search.refused({ reason, by: 1 });
  for (let period = 0; period < usual.periods; period++) {
    for (let copy = 0; period < periods && copy < 12; copy++) search.receive(source, report);
    time.runNext();
  }
  expect(outcomes).toEqual(expected);
});
