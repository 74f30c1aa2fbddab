/** Bugs of the age of requests (README.md, "What was given up happened before that, or never"). */
import type { Hunt, Plant } from '../../../../src/checks/plants/plant.js';
import { control, hostFile, hunt, invariantsFile, protocol } from './places.js';

const drawFile = 'systems/ironkv/checks/simulation/draw.js';
const simulationFile = 'systems/ironkv/checks/simulation/simulation.js';

/** Clusters whose clients soon give up, and ask for few keys over a slow network. */
const impatient: Plant['patches'] = [
  { file: drawFile, find: 'timeoutMs: random.pick([50, 150, 600, Infinity])', replace: 'timeoutMs: 20' },
  { file: drawFile, find: 'const keys = random.pick(keySets);', replace: 'const keys = keySets[0];' },
  { file: drawFile, find: 'unknownMax: 12', replace: 'unknownMax: 40' },
  // A session that ends takes its late requests with it.
  { file: drawFile, find: 'sessionsMax: random.pick([2, 4, 8, 64, 64])', replace: 'sessionsMax: 64' },
  { file: drawFile, find: 'ordered: random.chance(0.4)', replace: 'ordered: false' },
  { file: simulationFile, find: 'gatewayShare = 0.3', replace: 'gatewayShare = 0' },
  // What a session asks next has a floor above its late request: so it asks seldom.
  { file: drawFile, find: 'startMsMax: 30, thinkMsMax,', replace: 'startMsMax: 30, thinkMsMax: 150,' },
  { file: drawFile, find: 'users: random.pick([1, 1, 2, 4])', replace: 'users: 1' },
  { file: simulationFile, find: 'length: random.int(1, 3)', replace: 'length: 3' },
  { file: 'src/checks/simulator/faults/datagrams.js', find: 'delayMax = 0.1', replace: 'delayMax = 0.3' },
];

/** A history knows when a request is too old only where clocks run equally fast. */
const lateHunt: Hunt = { ...hunt, nodes: 2, faults: ['delay'] };

/** In the order of their numbers. */
export const agePlants: readonly Plant[] = [
  {
    id: 'K21',
    title: 'a request is executed whatever its age, long after its client gave it up',
    seenIn: 'an earlier protocol of this store',
    planted: 'protocol and host, without the invariant on late requests; clients that soon give up',
    checks: ['LIN'],
    patches: [
      { file: protocol('requests'), find: 'if (now >= m.until)', replace: 'if (false)' },
      { file: hostFile, find: 'else if (until <= this.#scope.now) {', replace: 'else if (false) {' },
      { file: invariantsFile, find: 'nothingTooLate, nextIsTrue,', replace: 'nextIsTrue,' },
      ...impatient,
    ],
    hunt: lateHunt,
  },
  {
    id: 'KL7',
    title: "a client takes the time that one host told for every host's",
    seenIn: 'none known; an age of requests invites it',
    planted: 'client; clients that soon give up',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/ironkv/client/host-times.js',
        find: 'heard(host, time, nowMs) {',
        replace: 'heard(_, time, nowMs) { const host = 0;',
      },
      { file: 'systems/ironkv/client/host-times.js', find: 'at(host, ms) {', replace: 'at(_, ms) { const host = 0;' },
      ...impatient,
    ],
    hunt: lateHunt,
  },
];

/** The clusters of the bugs above, unharmed. */
export const ageControls: readonly Plant[] = [
  {
    id: 'KC7',
    title: 'the same guard of the age of requests, written otherwise, where clients soon give up',
    seenIn: '',
    planted: 'protocol and host; clients that soon give up',
    checks: [],
    patches: [
      { file: protocol('requests'), find: 'if (now >= m.until)', replace: 'if (!(now < m.until))' },
      {
        file: hostFile,
        find: 'else if (until <= this.#scope.now) {',
        replace: 'else if (!(until > this.#scope.now)) {',
      },
      ...impatient,
    ],
    hunt: { ...lateHunt, runs: 2 * control.runs },
  },
];
