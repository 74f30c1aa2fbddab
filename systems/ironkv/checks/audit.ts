/** Audits IronKV's journals, and prunes the history as they are read. */

import type { AuditedSystem, Retained } from '../../../src/checks/audit/index.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { type HostState, unackedKey } from '../protocol/protocol.js';
import { type Execution, executionName, type KvHistory, shardKey } from '../refinement/history/history.js';
import { withoutSettled } from '../refinement/history/order.js';
import { ironkvCluster, ironkvDefinition, type KvTypes } from '../refinement/host.js';
import { inRange, knowledgeIn, type Range, rangeOf } from '../refinement/invariants/form.js';
import { clientKinds, sessionOfText, textOfSession } from '../shared/messages.js';
import { isWrite, type KvSpec, type KvSpecStep, requestKey, writeKey } from '../spec.js';

type KvRetained = Retained<KvTypes>;

/** The parts of a key of `history.bodies`. */
const streamOf = (key: string): { readonly from: number; readonly to: number; readonly seqno: number } => {
  const [from = 0, to = 0, seqno = 0] = key.split(/[>#]/).map(Number);
  return { from, to, seqno };
};

/** The sessions, records and ranges that hosts or unsettled bodies still reference. */
class Spoken {
  readonly #hosts: readonly HostState[];
  /** The seqnos of the records in bodies, by session. */
  readonly #told = new Map<string, Set<number>>();
  /** The ranges in flight. */
  readonly #ranges: Range[] = [];

  constructor(hosts: readonly HostState[], { bodies }: KvHistory) {
    this.#hosts = hosts;
    for (const [key, body] of bodies) {
      for (const { session, records } of knowledgeIn(body)) {
        const text = textOfSession(session);
        const seqnos = this.#told.get(text) ?? new Set();
        this.#told.set(text, seqnos);
        for (const { seqno } of records) seqnos.add(seqno);
      }
      const { from, to, seqno } = streamOf(key);
      const range = rangeOf(body);
      const isInFlight =
        seqno > (hosts[to]?.peers.get(from)?.received ?? 0) || hosts[to]?.held.has(unackedKey(from, seqno)) === true;
      if (range !== undefined && isInFlight) this.#ranges.push(range);
    }
  }

  /** Whether any host or body has the session. */
  ofSession(session: string): boolean {
    return this.#told.has(session) || this.#hosts.some(({ sessions }) => sessions.has(session));
  }

  /** Whether any host or body has the record of this write. */
  ofRecord(session: string, seqno: number): boolean {
    if (this.#told.get(session)?.has(seqno) === true) return true;
    return this.#hosts.some(({ sessions }) => sessions.get(session)?.records.some((r) => r.seqno === seqno) === true);
  }

  /** Whether the key is in a delegate that is in flight or held. */
  ofKey(key: string): boolean {
    return this.#ranges.some((range) => inRange(key, range));
  }
}

/** Drops the bodies that are accepted, acknowledged and no longer held, because no host sends or uses them again. */
const forgetBodies = (history: KvHistory, hosts: readonly HostState[]): void => {
  history.bodies = history.bodies.withMutations((draft) => {
    for (const key of history.bodies.keys()) {
      const { from, to, seqno } = streamOf(key);
      const received = hosts[to]?.peers.get(from)?.received ?? 0;
      const acked = hosts[from]?.peers.get(to)?.acked ?? 0;
      const isHeld = hosts[to]?.held.has(unackedKey(from, seqno)) === true;
      if (seqno > Math.min(received, acked) || isHeld) continue;
      draft.delete(key);
      history.takenBack = history.takenBack.delete(key);
    }
  });
};

/** Drops the floors and order of unreferenced sessions, the issued session numbers, and superseded admin commands. */
const forgetOrders = (history: KvHistory, hosts: readonly HostState[], spoken: Spoken): void => {
  history.floors = history.floors.withMutations((draft) => {
    for (const session of history.floors.keys()) if (!spoken.ofSession(session)) draft.delete(session);
  });
  history.orders = history.orders.withMutations((draft) => {
    for (const [session, order] of history.orders)
      if (spoken.ofSession(session)) draft.set(session, withoutSettled(order));
      else draft.delete(session);
  });
  history.opened = PersistentMap.empty();
  const needed = new Set<string>();
  for (const { constants, shards, moves } of hosts) {
    for (const [source, { seqno }] of shards) needed.add(shardKey(source, constants.me, seqno));
    for (const { administrator, seqno } of moves) needed.add(shardKey(administrator, constants.me, seqno));
  }
  history.shards = history.shards.withMutations((draft) => {
    for (const key of history.shards.keys()) if (!needed.has(key)) draft.delete(key);
  });
};

/**
 * The executions that can be dropped from the history. Once no record of a write remains, the session's floor or expiry
 * keeps the key's owner from executing it again. The same holds for later owners, because floors and horizons arrive no
 * later than the key, and the invariants check that without the execution.
 */
const settledIn = (history: KvHistory, spoken: Spoken): readonly Execution[] => {
  const settled: Execution[] = [];
  for (const bySeqno of history.executions.values())
    for (const executions of bySeqno.values())
      for (const e of executions) if (!spoken.ofRecord(e.session, e.seqno) && !spoken.ofKey(e.key)) settled.push(e);
  return settled;
};

const forgetExecutions = (history: KvHistory, settled: readonly Execution[]): void => {
  for (const execution of settled) {
    const { session, seqno, key } = execution;
    const left = history.executions.get(session)?.delete(seqno);
    history.executions =
      left === undefined || left.size === 0
        ? history.executions.delete(session)
        : history.executions.set(session, left);
    const ofKey = history.executionsOf.get(key)?.delete(executionName(execution));
    history.executionsOf =
      ofKey === undefined || ofKey.size === 0 ? history.executionsOf.delete(key) : history.executionsOf.set(key, ofKey);
  }
};

/** The spec state without settled writes, and without outcomes that have no record. */
const specWithout = (spec: KvSpec, settled: readonly Execution[], spoken: Spoken): KvSpec => ({
  ...spec,
  executed: spec.executed.withMutations((draft) => {
    for (const { session, seqno, key } of settled) draft.delete(writeKey(sessionOfText(session), seqno, key));
  }),
  outcomes: spec.outcomes.withMutations((draft) => {
    for (const request of spec.outcomes.keys()) {
      const [session = '', seqno] = request.split('#');
      if (!spoken.ofRecord(session, Number(seqno))) draft.delete(request);
    }
  }),
});

/** Drops bodies, executions and commands that no host can refer to again. One roster per membership change remains. */
const forget = ({ history, spec, hosts, keepFromOutside }: KvRetained): KvSpec => {
  const states = history.roster.hosts.map(({ address }) => hosts.get(address) as HostState);
  forgetBodies(history, states);
  const spoken = new Spoken(states, history);
  forgetOrders(history, states, spoken);
  const settled = settledIn(history, spoken);
  forgetExecutions(history, settled);
  // No client packet is needed later: a request executes as it is received, and a duplicate counts as a new send.
  keepFromOutside(() => false);
  return specWithout(spec, settled, spoken);
};

/** Counts distinct requests. A retried read may execute again, and counts once if its copies are close together. */
class Requests {
  #reads = new Set<string>();
  #readsBefore = new Set<string>();

  countOf(step: KvSpecStep): number {
    if (!('packet' in step)) return 0;
    const { message: m } = step.packet;
    if (m.tag === 'member') return 0;
    if (isWrite(m.command)) return 1;
    const request = requestKey(m.session, m.seqno);
    if (this.#reads.has(request) || this.#readsBefore.has(request)) return 0;
    this.#reads.add(request);
    return 1;
  }

  /** Drops the reads that were first seen before the previous call of this method, to bound memory. */
  age(): void {
    this.#readsBefore = this.#reads;
    this.#reads = new Set();
  }
}

/** IronKV's part of `ironkeel audit`. The result is stateful, so create one per audit. */
export const ironkvAudit = (): AuditedSystem<KvTypes> => {
  const requests = new Requests();
  return {
    definition: ironkvDefinition,
    model: ironkvCluster,
    clientMessages: clientKinds,
    requestsIn: (step) => requests.countOf(step),
    forget: (retained) => {
      requests.age();
      return forget(retained);
    },
  };
};
