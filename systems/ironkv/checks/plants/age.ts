/** Bugs in request deadlines (README.md, "An abandoned request never executes late"). */
import { control, hostFile, hunt, type KvHunt, type KvPlant, protocol } from './places.js';

/** Clients with short timeouts and few keys, on a slow network. */
const lateHunt: KvHunt = {
  ...hunt,
  nodes: 2,
  // No clock faults: the linearizability check enforces deadlines only if all clocks run at the same rate.
  faults: ['delay'],
  strengthFactors: { delay: 3 },
  // Session expiry would refuse the late requests and hide the bug.
  parameters: { sessionsMax: 64 },
  systemOptions: {
    machines: 3,
    gatewayShare: 0,
    keys: ['a', 'b', 'c'],
    habits: { timeoutMs: 20, unknownMax: 40, ordered: false, users: 1 },
    // Keep requests infrequent: a session's next request raises its floor, after which hosts ignore the late one.
    thinkMsMax: { oneOf: [150] },
  },
};

/** The plants (injected bugs), ordered by ID. */
export const agePlants: readonly KvPlant[] = [
  {
    id: 'K21',
    title: 'a request is executed after its deadline, long after its client gave up',
    seenIn: 'an earlier version of IronKV',
    planted: 'protocol and host, without the invariant on late requests; short client timeouts',
    checks: ['LIN'],
    patches: [
      { file: protocol('requests'), find: 'if (now >= m.until)', replace: 'if (false)' },
      { file: hostFile, find: 'else if (until <= this.#scope.now) {', replace: 'else if (false) {' },
    ],
    hunt: { ...lateHunt, withoutInvariants: ['NothingTooLate'] },
  },
  {
    id: 'KL7',
    title: "a client applies one host's clock to every host",
    seenIn: 'no known case; a risk of request deadlines',
    planted: 'client; short client timeouts',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/ironkv/client/host-times.js',
        find: 'heard(host, time, nowMs) {',
        replace: 'heard(_, time, nowMs) { const host = 0;',
      },
      { file: 'systems/ironkv/client/host-times.js', find: 'at(host, ms) {', replace: 'at(_, ms) { const host = 0;' },
    ],
    hunt: lateHunt,
  },
];

/** Controls: the same clusters as above, without a bug. */
export const ageControls: readonly KvPlant[] = [
  {
    id: 'KC7',
    title: 'an equivalent deadline guard, with short client timeouts',
    seenIn: '',
    planted: 'protocol and host; short client timeouts',
    checks: [],
    patches: [
      { file: protocol('requests'), find: 'if (now >= m.until)', replace: 'if (!(now < m.until))' },
      {
        file: hostFile,
        find: 'else if (until <= this.#scope.now) {',
        replace: 'else if (!(until > this.#scope.now)) {',
      },
    ],
    hunt: { ...lateHunt, runs: 2 * control.runs },
  },
];
