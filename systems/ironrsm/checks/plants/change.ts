/**
 * Bugs that incremental checking must detect (src/REDUCTION.md, "Judging by the change"), and faults in the checks
 * themselves.
 */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, library, quick } from './places.js';

const changes: readonly Plant[] = [
  {
    id: 'F1',
    title: 'a missed update: a progress check does not record the executed position',
    seenIn: "the judge's semantics",
    planted: 'host',
    checks: ['RC'],
    patches: [{ file: host('progress'), find: 'this.#timers.opsAtLastCheck = opsComplete;', replace: '' }],
    hunt: quick,
  },
  {
    id: 'F2',
    title: 'an undeclared change: a delayed 2b drops the votes for its position',
    seenIn: "the judge's semantics",
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('learner'),
        find: 'if (order < 0) return;',
        replace: 'if (order < 0) { this.slots.delete(opn); return; }',
      },
    ],
    hunt: { ...quick, runs: 200 },
  },
  {
    id: 'F3',
    title: 'aliasing: the host modifies a message that it received',
    seenIn: "the judge's semantics",
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: library('host/service-host'),
        find: "return { tag: 'execute',",
        replace: "value.fill(0); return { tag: 'execute',",
      },
    ],
    hunt: defaults,
  },
];

/** Makes the judge copy the host's state after every step. */
const copyOfTheHost = `const after = ((s, { proposer: p, acceptor: a, learner: l, executor: e, transfer: t, election: v }) => {
  const between = (q) => PersistentMap.of(Array.from({ length: q.next - q.first }, (_, i) => [q.first + i, q.at(q.first + i)]));
  const { queue } = p;
  const { uses, nextId, live, tokens, openers, done, ended, highs, replyBytes } = e.sessions;
  const promises = [...p.promises].map(([i, { truncationPoint, ahead, votes }]) =>
    [i, { truncationPoint, ahead, votes: PersistentMap.of(votes.map(({ opn, ballot, batch }) => [opn, { ballot, batch }])),
      votedMax: votes.reduce((max, { opn }) => Math.max(max, opn), -1) }]);
  const sessions = { uses, nextSession: nextId, live: PersistentMap.of([...live].map(([id, session]) => [id, { ...session }])),
    tokens: PersistentMap.of(tokens), openers: PersistentMap.of(openers), ended: { first: ended.first, next: ended.next, items: between(ended) },
    highs: PersistentMap.of(highs), done: PersistentMap.of(done), replyBytes };
  const inbound = t.inbound === undefined ? null
    : { supplier: t.inbound.supplier, opn: t.inbound.opn, at: t.inbound.at, app: t.inbound.app, fresh: t.inbound.fresh, tries: t.inbound.tries,
        sessions: PersistentMap.of(t.inbound.sessions) };
  return {
    ...s,
    proposer: { ...s.proposer, phase: p.phase, ballot: p.ballot, nextOpn: p.nextOpn, ahead: p.ahead, promises: PersistentMap.of(promises),
      queue: { first: queue.first, next: queue.next, items: between(queue) } },
    acceptor: { maxBal: a.maxBal, truncationPoint: a.truncationPoint, votes: PersistentMap.of(a.votes), voteBytes: a.voteBytes, checkpoints: [...a.checkpoints], clock: a.clock },
    learner: { maxBal: l.maxBal, slots: PersistentMap.of([...l.slots].map(([opn, slot]) => [opn, { ...slot, senders: [...slot.senders] }])) },
    executor: { opsComplete: e.opsComplete, machine: { time: e.time, app: e.app, sessions, membership: e.members.current }, decided: e.decided ?? null,
      log: PersistentMap.of(e.log), logStart: e.logStart, logBytes: e.logBytes },
    transfer: { supplied: PersistentMap.of(t.supplied), source: t.source, askedOpn: t.askedOpn, inbound,
      outbound: PersistentMap.of([...t.outbound].map(([i, o]) => [i, { opn: o.opn, sessions: o.sessions, fresh: o.fresh }])),
      outboundApps: PersistentMap.of([...t.outbound].map(([i, o]) => [i, o.app])) },
    election: { view: v.view, suspectors: [...v.suspectors], epochEndMs: v.epochEndMs, epochLengthMs: v.epochLengthMs,
      fresh: PersistentMap.of(v.fresh), waiting: PersistentMap.of(v.waiting) },
    timers: { ...host.timers },
  };
})(taken.at(-1)?.after ?? before, host);`;

const checkFaults: readonly Plant[] = [
  {
    id: 'D1',
    title: 'a reduction check that accepts everything',
    seenIn: "the judge's semantics",
    planted: 'the reduction obligation and the phases of step I/O',
    checks: ['RED'],
    breaks: 'R47',
    patches: [
      {
        file: 'src/refinement/host/obligation.js',
        find: 'if (next < phase || timeDependent > 1) {',
        replace: 'if (false) {',
      },
      { file: 'src/host/step/phased-step-io.js', find: 'if (this.#phase !== phase) this.#refuse(what);', replace: '' },
    ],
    hunt: quick,
  },
  {
    id: 'D2',
    title: 'a refinement check that compares nothing',
    seenIn: "the judge's semantics",
    planted: 'the incremental and full comparison of components',
    checks: ['RC'],
    breaks: 'R41',
    patches: [
      {
        file: 'src/refinement/host/component-comparison.js',
        find: 'full(host, state) {',
        replace: 'full(host, state) { return holds;',
      },
      {
        file: 'src/refinement/host/component-comparison.js',
        find: 'changed(host, touches, before, after) {',
        replace: 'changed(host, touches, before, after) { return holds;',
      },
      { file: 'src/refinement/host/sends.js', find: 'const rest = [];', replace: 'return undefined; const rest = [];' },
    ],
    hunt: quick,
  },
  {
    id: 'D3',
    title: "a judge that adopts the host's state as its own",
    seenIn: "the judge's semantics",
    planted: "the node's judge",
    checks: ['RC'],
    breaks: 'F1',
    patches: [
      {
        file: 'src/refinement/host/host-judge.js',
        find: "from './macro-step.js';",
        replace: "from './macro-step.js'; import { PersistentMap } from '../../protocol/maps/persistent-map.js';",
      },
      {
        file: 'src/refinement/host/host-judge.js',
        find: 'const after = taken.at(-1)?.after ?? before;',
        replace: copyOfTheHost,
      },
    ],
    hunt: quick,
  },
  {
    id: 'D4',
    title: 'a linearizability check that always says yes',
    seenIn: "the judge's semantics",
    planted: 'the result of the linearizability search',
    checks: ['LIN'],
    breaks: 'R38',
    patches: [
      {
        file: 'src/checks/linearizability/check.js',
        find: "if (result.answer === 'not')",
        replace: 'if (false)',
      },
      {
        file: 'src/checks/linearizability/check.js',
        find: "if (result.answer === 'linearizable') {",
        replace: 'if (true) {',
      },
    ],
    hunt: { runs: 60, steps: 1000, faults: ['partition', 'one-way', 'delay'] },
  },
];

/** Host bugs, followed by the checker faults that those bugs reveal. */
export const changePlants: readonly Plant[] = [...changes, ...checkFaults];
