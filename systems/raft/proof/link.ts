/**
 * Maps the steps of the founding servers to the actions of RaftCommit.tla, until the voters first change. A server that
 * has lost its disk counts as crashed, because its votes no longer count. The other steps are reported as not linked.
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

const votersOf = (r: Raft): string =>
  configOf(r)
    .members.voters.map(({ address, life }) => `${address}/${life}`)
    .join();

class RaftLink {
  readonly #module: ModuleRun;
  /** Every entry, by `INDEX/TERM`. */
  readonly #created = new Map<string, ModuleEntry>();
  /** The entries that leaders have committed by counting. */
  readonly #chosen: ModuleEntry[] = [];
  /** The log of each founding server by index, including the compacted entries. */
  readonly #logs: ReadonlyMap<string, ModuleEntry[]>;
  /** The highest acknowledged index, by `SERVER/TERM`. */
  readonly #acknowledged = new Map<string, number>();
  #haveVotersChanged = false;

  constructor({ constants: { replicas }, start }: LinkedRun<ReplicaTypes>) {
    this.#module = start({ Servers: new Set(replicas), Quorums: majoritiesOf(replicas), Values: String });
    this.#logs = new Map(replicas.map((replica) => [replica, []]));
  }

  follow({ host, before: { raft: was }, after: { raft: is, life }, sends }: Transition<ReplicaTypes>): void {
    const module = this.#module;
    this.#haveVotersChanged ||= was.configs !== is.configs && votersOf(was) !== votersOf(is);
    if (this.#haveVotersChanged || life !== 0 || !this.#logs.has(host)) return;
    if (is.term !== was.term) module.take('Advance', host, is.term);
    if (is.votedFor !== null && is.votedFor !== was.votedFor) module.take('Grant', host, is.votedFor.address);
    if (isLeader(is) !== isLeader(was)) module.take(isLeader(is) ? 'Lead' : 'Resign', host);
    if (is.log !== was.log) this.#followLog(host, was.log, is);
    if (is.commit > was.commit) this.#commit(host, is);
    if (is.applied > was.applied) module.expect('HasCommitted', [host, is.applied], true);
    const votedFor = new Set(is.votedFor === null ? [] : [is.votedFor.address]);
    module.expect('Server', [host], { term: is.term, votedFor, leads: isLeader(is) });
    for (const { target, message } of sends) {
      if (message.tag === 'voted') module.expectIn('votes', [], { from: host, to: target, term: message.term });
      if (message.tag === 'requestVote') module.take('Canvass', host, message.lastIndex, message.lastTerm);
      if (message.tag === 'appended') this.#acknowledge(host, is, message.match);
    }
  }

  /** A snapshot stands for its last entry and all of its predecessors. */
  #followLog(me: string, was: Log, r: Raft): void {
    const { log } = r;
    const [created, whole] = [this.#created, this.#logs.get(me) as ModuleEntry[]];
    const added: ModuleEntry[] = [];
    if (termAt(was, log.base) !== log.baseTerm)
      for (let e = created.get(`${log.base}/${log.baseTerm}`); e; e = created.get(`${e.index - 1}/${e.prev}`))
        added.unshift(e);
    for (let index = log.base + 1; index <= log.last; index++)
      if (!equalValues(log.entries.get(index), was.entries.get(index))) added.push(entryAt(log, index));
    for (const entry of added) {
      if (equalValues(whole[entry.index], entry)) continue;
      this.#module.take(isLeader(r) ? 'Propose' : 'Store', me, entry);
      created.set(`${entry.index}/${entry.term}`, entry);
      whole.length = entry.index;
      whole.push(entry);
    }
    const last = log.last === 0 ? [] : [{ index: log.last, term: lastTermOf(log) }];
    this.#module.expect('LastEntries', [me, log.last], new Set(last));
  }

  /** Beyond the end of the log, it returns an entry that the module refuses. */
  #entry(me: string, index: number): ModuleEntry {
    return this.#logs.get(me)?.[index] ?? { index, term: 0, prev: 0, val: 'missing' };
  }

  #acknowledge(me: string, { term }: Raft, index: number): void {
    if (index <= (this.#acknowledged.get(`${me}/${term}`) ?? 0)) return;
    this.#module.take('Acknowledge', me, this.#entry(me, index));
    this.#acknowledged.set(`${me}/${term}`, index);
  }

  #commit(me: string, r: Raft): void {
    const entry = this.#entry(me, r.commit);
    if (isLeader(r)) {
      this.#acknowledge(me, r, r.commit);
      this.#module.take('Commit', me, entry);
      this.#chosen.push(entry);
    }
    const reason = this.#chosen.findLast(({ term, index }) => term <= r.term && index >= r.commit);
    this.#module.take('Learn', me, entry, reason ?? entry);
  }
}

/** Election safety, log matching, leader completeness and state machine safety. */
export const proofs = [
  provedModule<ReplicaTypes>(new URL('RaftCommit.tla', import.meta.url), {
    spec: 'FullSpec',
    invariant: 'FullInv',
    safety: 'FullSafety',
    link: (run) => {
      const link = new RaftLink(run);
      return (transition) => link.follow(transition);
    },
  }),
];
