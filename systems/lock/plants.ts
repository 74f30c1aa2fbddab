/**
 * Injected bugs for the lock, plus harmless controls and a main loop fault. RC bugs change only the host, so the judge
 * must catch them. INV and LIVE bugs change both protocol and host, so the host still refines the protocol.
 */
import type { Hunt, Plant } from '../../src/checks/plants/plant.js';
import { crashPlants } from '../../src/checks/plants/storage.js';

/** The default settings of `simulate`. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const hostFile = 'systems/lock/host.js';
const protocolFile = 'systems/lock/protocol.js';

const hunt: Hunt = { runs: 40, steps: 1000 };
const control: Hunt = { runs: 40, steps: 1000 };

const bugs: readonly Plant[] = [
  {
    id: 'L1',
    title: 'a node accepts a grant for a past epoch',
    seenIn: "IronFleet's lock, the guard of accept",
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocolFile,
        find: "s.role.tag !== 'holding' && message.epoch > s.epoch;",
        replace: "s.role.tag !== 'holding';",
      },
      { file: hostFile, find: 'if (!this.holds && epoch > this.epoch) {', replace: 'if (!this.holds) {' },
    ],
    hunt,
  },
  {
    id: 'L2',
    title: 'a node keeps the lock after granting it',
    seenIn: "IronFleet's lock, the effect of grant",
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocolFile,
        find: "(role.tag === 'holding' ? role.grantAtMs : Infinity), granted)",
        replace:
          "(role.tag === 'holding' ? role.grantAtMs : Infinity), (s, nowMs) => { const { state, sends } = granted(s, nowMs); return { state: { ...state, role: { tag: 'holding', grantAtMs: state.role.resendAtMs } }, sends }; })",
      },
      { file: hostFile, find: "this.#become(io, 'granter', add(now", replace: "this.#become(io, 'holder', add(now" },
    ],
    hunt: defaults,
  },
  {
    id: 'L3',
    title: 'a lost grant is not retransmitted',
    seenIn: "IronFleet's lock, which has no retransmission",
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      {
        file: protocolFile,
        find: "(role.tag === 'granting' ? role.resendAtMs : Infinity)",
        replace: 'Infinity',
      },
      { file: hostFile, find: 'else if (this.awaitsAnswer) this.#resend(io, now);', replace: '' },
      { file: hostFile, find: 'return this.holds || this.awaitsAnswer ?', replace: 'return this.holds ?' },
    ],
    hunt,
  },
  {
    id: 'L4',
    title: 'a duplicate grant is answered with a different epoch',
    seenIn: 'folklore',
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: hostFile,
        find: "io.record({ action: 'answerAgain', index }); io.send(this.ring.before, { tag: 'locked', epoch });",
        replace:
          "io.record({ action: 'answerAgain', index }); io.send(this.ring.before, { tag: 'locked', epoch: epoch + 1 });",
      },
    ],
    hunt,
  },
  {
    id: 'L5',
    title: 'a node accepts a grant from anyone',
    seenIn: "IronFleet's lock, the guard of accept",
    planted: 'host',
    checks: ['RC'],
    patches: [
      {
        file: hostFile,
        find: "if (message.tag === 'transfer' && source === this.ring.before)",
        replace: "if (message.tag === 'transfer')",
      },
    ],
    hunt,
  },
];

const controls: readonly Plant[] = [
  {
    id: 'LC1',
    title: 'a host that receives one packet per step',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [{ file: hostFile, find: 'io.receiveAll(this.parameters.receiveMax)', replace: 'io.receiveAll(1)' }],
    hunt: control,
  },
  {
    id: 'LC2',
    title: 'a host that declares more changes than it makes',
    seenIn: '',
    planted: 'host',
    checks: [],
    patches: [
      { file: hostFile, find: 'const now = io.clock();', replace: "const now = io.clock(); io.touch('role');" },
    ],
    hunt: control,
  },
  {
    id: 'LC3',
    title: 'an equivalent guard for accept',
    seenIn: '',
    planted: 'protocol and host',
    checks: [],
    patches: [
      {
        file: protocolFile,
        find: "s.role.tag !== 'holding' && message.epoch > s.epoch;",
        replace: "s.role.tag !== 'holding' && !(message.epoch <= s.epoch);",
      },
      {
        file: hostFile,
        find: 'if (!this.holds && epoch > this.epoch) {',
        replace: 'if (!(this.holds || epoch <= this.epoch)) {',
      },
    ],
    hunt: control,
  },
];

const checkFaults: readonly Plant[] = [
  {
    id: 'LD1',
    title: 'a main loop that refuses a step but still sends its packets',
    seenIn: "the judge's semantics",
    planted: 'the main loop',
    checks: ['RC'],
    breaks: 'L4',
    patches: [
      {
        file: 'src/host/main-loop.js',
        find: 'this.#parts.onViolation(violation, record);',
        replace: 'this.#parts.onViolation(violation, record); if (record !== undefined) this.#release(record);',
      },
    ],
    hunt,
  },
];

/** The corpus for the lock. */
export const plants: readonly Plant[] = [...bugs, ...controls, ...checkFaults];

/** The plants for the model checker, by model. */
export const explorationPlants = { 'lock-crashes': crashPlants(3, 2) };
