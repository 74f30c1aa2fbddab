/**
 * Maps the steps of the founding servers to the actions of Raft.tla, until the voters first change. A server that has
 * lost its disk counts as crashed, because its votes no longer count.
 */
import { createHash } from 'node:crypto';
import { equalValues, type Transition } from '../../../src/refinement/index.js';
import { type LinkedRun, type ModuleRun, majoritiesOf, provedModule } from '../../../src/tla/index.js';
import { type Log, lastTermOf, termAt } from '../protocol/log.js';
import { configOf } from '../protocol/quorum.js';
import { isLeader, type Raft } from '../protocol/state.js';
import type { ReplicaTypes } from '../refinement/replica-types.js';
import type { Entry } from '../shared/messages.js';

interface ModuleEntry {
  readonly index: number;
  readonly term: number;
  readonly prev: number;
  readonly val: string;
}

const entryAt = (log: Log, index: number): ModuleEntry => {
  const { term, stamp, data } = log.entries.get(index) as Entry;
  const val = createHash('sha256').update(`${stamp} `).update(data).digest('hex').slice(0, 16);
  return { index, term, prev: termAt(log, index - 1) as number, val };
};

/** `created` has every entry, by `INDEX/TERM`. A snapshot stands for its last entry and all of its predecessors. */
const followLog = (module: ModuleRun, created: Map<string, ModuleEntry>, me: string, was: Log, r: Raft): void => {
  const { log } = r;
  if (termAt(was, log.base) !== log.baseTerm) {
    const snapshot: ModuleEntry[] = [];
    for (let e = created.get(`${log.base}/${log.baseTerm}`); e; e = created.get(`${e.index - 1}/${e.prev}`))
      snapshot.push(e);
    for (const entry of snapshot.reverse()) module.take('Copy', me, entry);
  }
  for (let index = log.base + 1; index <= log.last; index++) {
    if (equalValues(log.entries.get(index), was.entries.get(index))) continue;
    const entry = entryAt(log, index);
    module.take(isLeader(r) ? 'Create' : 'Copy', me, entry);
    created.set(`${index}/${entry.term}`, entry);
  }
  const last = log.last === 0 ? [] : [{ index: log.last, term: lastTermOf(log) }];
  module.expect('LastEntries', [me, log.last], new Set(last));
};

const votersOf = (r: Raft): string =>
  configOf(r)
    .members.voters.map(({ address, life }) => `${address}/${life}`)
    .join();

const link = ({
  constants: { replicas },
  start,
}: LinkedRun<ReplicaTypes>): ((step: Transition<ReplicaTypes>) => void) => {
  const module = start({ Servers: new Set(replicas), Quorums: majoritiesOf(replicas), Values: String });
  const created = new Map<string, ModuleEntry>();
  let haveVotersChanged = false;
  return ({ host, before: { raft: was }, after: { raft: is, life }, sends }) => {
    haveVotersChanged ||= was.configs !== is.configs && votersOf(was) !== votersOf(is);
    if (haveVotersChanged || life !== 0 || !replicas.includes(host)) return;
    if (is.term !== was.term) module.take('EnterTerm', host, is.term);
    if (is.votedFor !== null && is.votedFor !== was.votedFor) module.take('Vote', host, is.votedFor.address);
    if (isLeader(is) !== isLeader(was)) module.take(isLeader(is) ? 'Elect' : 'StepDown', host);
    if (is.log !== was.log) followLog(module, created, host, was.log, is);
    const votedFor = new Set(is.votedFor === null ? [] : [is.votedFor.address]);
    module.expect('Server', [host], { term: is.term, votedFor, leads: isLeader(is) });
    for (const { target, message } of sends)
      if (message.tag === 'voted') module.expectIn('votes', [], { from: host, to: target, term: message.term });
  };
};

/** A term has at most one leader, and two logs that share an entry are equal up to it. */
export const proofs = [
  provedModule<ReplicaTypes>(new URL('Raft.tla', import.meta.url), { invariant: 'Inv', safety: 'Safety', link }),
];
