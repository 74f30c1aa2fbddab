/** Bugs of reads that the leader answers without the log. */
import type { Hunt, Patch, Plant } from '../../../../src/checks/plants/plant.js';
import { allFaultsAtOnce, drawing, host, protocol, quick, shortEpochs } from './places.js';

/** Of the key-value application, three times out of four. */
const mostlyReads: readonly Patch[] = [
  {
    file: 'systems/ironrsm/checks/simulation/simulation.js',
    find: 'random.chance(0.3) || scenario.counts === true',
    replace: 'false',
  },
  {
    file: 'systems/ironrsm/checks/simulation/draw.js',
    find: 'switch (random.int(0, 5)) {',
    replace: 'switch (random.pick([0, 0, 0, 1])) {',
  },
];

/** Every other machine only reads, and so stays with a leader that is cut off. */
const someOnlyRead: readonly Patch[] = [
  ...mostlyReads,
  {
    file: 'systems/ironrsm/checks/simulation/draw.js',
    find: 'random.pick([0, 0, 0, 1])',
    replace: '(random.onlyReads ??= random.chance(0.5)) ? 0 : 1',
  },
  // Few requests at a time, and none that nobody knows of: to refute a history all of its orders are tried.
  {
    file: 'systems/ironrsm/checks/simulation/simulation.js',
    find: 'ironrsmSimulationOf({})',
    replace: 'ironrsmSimulationOf({ machines: 4, sessions: 4, wellBehaved: true, parameters: { sessionsMax: 64 } })',
  },
  {
    file: 'systems/ironrsm/checks/simulation/simulation.js',
    find: 'random.int(1, slowness > 1 ? 2 : 4)',
    replace: '1',
  },
  {
    file: 'systems/ironrsm/checks/simulation/simulation.js',
    find: 'wanted.changes ?? random.chance(0.4)',
    replace: 'false',
  },
  allFaultsAtOnce,
];

const cutOff: Hunt = { runs: 300, steps: 1500, nodes: 3, faults: ['partition'] };

/** What one client writes others soon read. */
const oneKey: Patch = {
  file: 'systems/ironrsm/checks/simulation/draw.js',
  find: 'random.pick(keys)',
  replace: 'keys[0]',
};

/** Whoever overlooked the bug had not stated what it breaks; the service must still report it. */
const withoutInvariant: Patch = {
  file: 'systems/ironrsm/refinement/invariants/reads.js',
  find: '    answersHoldWhatWasChosen,',
  replace: '',
};

/** The service says nothing about reads any more: only the clients' history can tell. */
const silentSpec: Patch = {
  file: 'systems/ironrsm/spec.js',
  find: "const why = m.tag === 'answer' ? misread(state, target, m, sent, c) :",
  replace: "const why = m.tag === 'answer' ? undefined :",
};

const deposed: Hunt = { runs: 300, steps: 1500, faults: ['partition', 'one-way', 'delay'] };

/** Reads are answered as soon as their operations are executed. */
const unconfirmed: readonly Patch[] = ['protocol', 'host'].map((side) => ({
  file: side === 'host' ? host('reads') : protocol('reads'),
  find: 'read.round > confirmed || read.opn > opsComplete',
  replace: 'read.opn > opsComplete',
}));

const bothSides = 'protocol and host; clients that mostly read';

/** R38 first. */
export const readPlants: readonly Plant[] = [
  {
    id: 'R38',
    title: 'a leader answers reads from its own state, and a deposed one still does',
    seenIn: 'etcd 20418, Xraft 40',
    planted: `${bothSides}, with a spec that allows any answer, and without the invariant`,
    checks: ['LIN'],
    patches: [...unconfirmed, ...someOnlyRead, oneKey, drawing(shortEpochs), withoutInvariant, silentSpec],
    hunt: cutOff,
  },
  {
    id: 'RD1',
    title: 'no round of confirmations, as in R38',
    seenIn: 'etcd 20418, Xraft 40',
    planted: `${bothSides}, without the invariant`,
    checks: ['REF'],
    patches: [...unconfirmed, ...someOnlyRead, oneKey, drawing(shortEpochs), withoutInvariant],
    hunt: cutOff,
  },
  {
    id: 'RD2',
    title: 'a round that began before a read came in counts for it',
    seenIn: "Ongaro's thesis, section 6.4, warns of it",
    planted: bothSides,
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: 'round: successor(round), opn', replace: 'round: Math.max(round, 1), opn' },
      { file: host('reads'), find: 'round: this.round + 1, opn', replace: 'round: Math.max(this.round, 1), opn' },
      ...mostlyReads,
    ],
    hunt: deposed,
  },
  {
    id: 'RD3',
    title: 'a new leader answers reads before it has executed what it inherited',
    seenIn: "Ongaro's thesis, section 6.4, warns of it",
    planted: `${bothSides}; short epochs`,
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: 'Math.max(nextProposal(s), votedMax(s.proposer) + 1)', replace: '0' },
      { file: host('reads'), find: 'opn: proposer.decidedBelow()', replace: 'opn: 0' },
      drawing(shortEpochs),
      ...mostlyReads,
    ],
    hunt: { runs: 400, steps: 1500 },
  },
  {
    id: 'RD4',
    title: 'a confirmation for an earlier ballot counts',
    seenIn: 'none; a confirmation names its ballot for this',
    planted: 'host; short epochs, clients that mostly read',
    checks: ['RC'],
    patches: [
      {
        file: host('reads'),
        find: '!ballotOrd.equals(ballot, this.#roles.proposer.ballot) || round > this.round',
        replace: 'round > this.round',
      },
      drawing(shortEpochs),
      ...mostlyReads,
    ],
    hunt: { runs: 400, steps: 1500, faults: ['delay', 'reorder', 'duplicate'] },
  },
  {
    id: 'RD5',
    title: 'a replica confirms a ballot though it promised a higher one',
    seenIn: 'folklore',
    planted: bothSides,
    checks: ['INV'],
    patches: [
      { file: protocol('reads'), find: '!ballotOrd.equals(ballot, s.acceptor.maxBal)', replace: 'false' },
      { file: host('reads'), find: '!ballotOrd.equals(ballot, this.#roles.acceptor.maxBal)', replace: 'false' },
      ...someOnlyRead,
      drawing(shortEpochs),
    ],
    hunt: { ...deposed, nodes: 3 },
  },
  {
    id: 'RD6',
    title: 'what changes something is answered as a read, and is lost',
    seenIn: 'none; clients may take a write for a read',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: protocol('reads'), find: 'state !== app || isOfNow', replace: 'isOfNow' },
      { file: host('reads'), find: 'read.state !== app || bytes', replace: 'bytes' },
    ],
    hunt: quick,
  },
];
