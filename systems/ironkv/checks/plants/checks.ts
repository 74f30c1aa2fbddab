/** Bugs that target the judge's semantics, and faults in the checks themselves. A broken check must be noticed. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { defaults, host, hostFile, hunt, live } from './places.js';

const seenIn = "the judge's semantics";

const hostFaults: readonly Plant[] = [
  {
    id: 'KF1',
    title: 'a missed update: an opened session is not counted',
    seenIn,
    planted: 'host',
    checks: ['RC'],
    patches: [{ file: host('session-table'), find: 'this.opened = successor(count);', replace: '' }],
    hunt,
  },
  {
    id: 'KF2',
    title: 'an undeclared change: a stale ack resets the progress check',
    seenIn,
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: host('deliveries'),
        find: 'if (seqno <= peer.acked || seqno > peer.sent) return false;',
        replace: 'if (seqno <= peer.acked || seqno > peer.sent) { peer.ackedAtCheck = 0; return false; }',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'KF3',
    title: 'aliasing: the host modifies a message that it received',
    seenIn,
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: hostFile,
        find: 'const outcome = this.#requests.write(',
        replace: "if ('value' in command) command.value.fill(0); const outcome = this.#requests.write(",
      },
    ],
    hunt,
  },
  {
    id: 'KF4',
    title: "a send before the step's last receive: the host polls again after acting",
    seenIn: 'IronFleet',
    planted: 'host',
    checks: ['RED'],
    patches: [
      { file: host('intake'), find: 'count < this.#receiveMax', replace: 'count < 1' },
      {
        file: hostFile,
        find: 'while (this.#sessions.expire())',
        replace: `for (const [i, { source, message }] of io.receiveAll(64).entries()) {
            const index = packets.length + i;
            if (message.tag === 'statusRequest') this.#onStatusRequest(source, message, index);
            else {
              this.#scope.record(this.#taken.at(message.tag, index));
              this.#process(source, message);
            }
          }
          while (this.#sessions.expire())`,
      },
    ],
    hunt,
  },
];

/** Makes the judge copy the host's map, sessions, streams and moves after every step. */
const copyOfTheHost = `const after = ((s, h) => ({
    ...s,
    map: h.map.entries(),
    sessions: PersistentMap.of([...h.sessions].map(([name, { session, floor, next, records, stamp }]) =>
      [name, { session, floor, next, records: [...records], stamp }])),
    horizons: [...h.horizons],
    bounds: [...h.bounds],
    counts: { stamp: h.stamp, opened: h.opened },
    peers: PersistentMap.of([...h.peers].map(([i, { unacked: _, ...peer }]) => [i, peer])),
    unacked: PersistentMap.of([...h.peers].flatMap(([i, { acked, unacked }]) =>
      unacked.map((body, k) => [i + '/' + (acked + 1 + k), body]))),
    moves: h.moves.map((move) => ({ ...move })),
    shards: PersistentMap.of([...h.shards]),
  }))(taken.at(-1)?.after ?? before, host);`;

const judgeFile = 'src/refinement/cluster/cluster-judge.js';

const hostChecks: readonly Plant[] = [
  {
    id: 'KD1',
    title: 'a reduction check that accepts everything',
    seenIn,
    planted: 'the reduction obligation and the phases of step I/O',
    checks: ['RED'],
    breaks: 'KF4',
    patches: [
      {
        file: 'src/refinement/host/obligation.js',
        find: 'if (next < phase || timeDependent > 1) {',
        replace: 'if (false) {',
      },
      { file: 'src/host/step/phased-step-io.js', find: 'if (this.#phase !== phase) this.#refuse(what);', replace: '' },
    ],
    hunt,
  },
  {
    id: 'KD2',
    title: 'a refinement check that compares nothing',
    seenIn,
    planted: 'the incremental and full comparison of components',
    checks: ['RC'],
    breaks: 'KF1',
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
    hunt,
  },
  {
    id: 'KD3',
    title: "a judge that adopts the host's state as its own",
    seenIn,
    planted: "the node's judge",
    checks: ['RC'],
    breaks: 'KF1',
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
    hunt,
  },
  {
    id: 'KD4',
    title: 'every sender is treated as authorized',
    seenIn,
    planted: "the simulation's rules for who may send what",
    checks: ['SEC'],
    breaks: 'K8',
    patches: [
      {
        file: 'systems/ironkv/checks/simulation/simulation.js',
        find: 'withoutRight: ({ source, message: { tag } }, { hosts, administrators }) =>',
        replace: 'withoutRight: ({ source, message: { tag } }, { hosts, administrators }) => false &&',
      },
    ],
    hunt,
  },
];

const clusterChecks: readonly Plant[] = [
  {
    id: 'KD5',
    title: 'a cluster judge that checks no invariant',
    seenIn,
    planted: 'the cluster judge',
    checks: ['INV'],
    breaks: 'K13',
    patches: [
      { file: judgeFile, find: 'for (const invariant of invariants) {', replace: 'for (const invariant of []) {' },
      {
        file: judgeFile,
        find: 'for (const invariant of this.#model.invariants) {',
        replace: 'for (const invariant of []) {',
      },
    ],
    hunt,
  },
  {
    id: 'KD6',
    title: 'a cluster judge that accepts any reply',
    seenIn,
    planted: 'the cluster judge',
    checks: ['REF'],
    breaks: 'K10',
    patches: [
      {
        file: judgeFile,
        find: 'if (difference !== undefined) {',
        replace: 'if (false) {',
      },
      {
        file: judgeFile,
        find: 'for (const packet of change.sends) {',
        replace: 'for (const packet of []) {',
      },
      {
        file: judgeFile,
        find: 'for (const packet of this.#cluster.sent.packets()) {',
        replace: 'for (const packet of []) {',
      },
    ],
    hunt,
  },
  {
    id: 'KD7',
    title: 'a linearizability check that always says yes',
    seenIn,
    planted: 'the result of the linearizability search',
    checks: ['LIN'],
    breaks: 'K14',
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
    hunt,
  },
  {
    id: 'KD8',
    title: 'a liveness check that every cluster passes',
    seenIn,
    planted: 'the liveness goal',
    checks: ['LIVE'],
    breaks: 'K3',
    patches: [
      {
        file: 'src/checks/simulator/users/simulated-users.js',
        find: 'all.every((one) => one.rests) && also.reached(),',
        replace: 'true,',
      },
    ],
    hunt: live,
  },
];

/** Bugs of the host, then faults of checks. */
export const checkPlants: readonly Plant[] = [...hostFaults, ...hostChecks, ...clusterChecks];
