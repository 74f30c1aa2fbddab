/** Bugs of atomic commit on write-once registers, and a wrong spec of the registers, planted one at a time. */
import type { ExplorationPlant, Hunt, Patch, Plant } from '../../src/checks/index.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const hostFile = 'systems/wormtx/host.js';
const protocolFile = 'systems/wormtx/protocol.js';
const seenIn = 'a design that trusts a failed write or a capture of a write-once register';

const onPaxos: Hunt = { runs: 60, steps: 400, systemOptions: { registers: 'paxos' } };

const capturedIsNo: readonly Patch[] = [
  {
    file: protocolFile,
    find: 'stores.map((store) => write(tx, store, null))',
    replace: `stores.map((store) => store === storeOf(s) ? write(tx, store, null)
      : call({ op: 'write', tx, store }, { op: 'capture', address: voteAddress(s.constants, tx, store) }))`,
  },
  {
    file: protocolFile,
    find: "if (result.is === 'captured')",
    replace:
      "if (result.is === 'captured' && op === 'write') return learn(tx, store, no, nowMs)(s); if (result.is === 'captured')",
  },
];

export const plants: readonly Plant[] = [
  {
    id: 'WT2',
    title: 'a manager takes a captured register for a no',
    seenIn,
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      ...capturedIsNo,
      {
        file: hostFile,
        find: 'this.#write(tx, store, null);',
        replace: `store === this.#store ? this.#write(tx, store, null)
          : this.#call({ op: 'write', tx, store }, { op: 'capture', address: voteAddress(this.#configuration, tx, store) });`,
      },
      {
        file: hostFile,
        find: "else if (result.is === 'captured')",
        replace:
          "else if (result.is === 'captured' && op === 'write') this.#learn(tx, store, no); else if (result.is === 'captured')",
      },
    ],
    hunt: { ...onPaxos, parameters: { voteTimeoutMs: { from: 5, to: 25 } } },
  },
  {
    id: 'WT3',
    title: 'a manager takes a register that stayed empty for a no',
    seenIn,
    planted: 'host; the manager listens instead of reading, so it sees an empty register as an unknown result',
    checks: ['RC'],
    patches: [
      {
        file: hostFile,
        find: "else if (result.is === 'captured')",
        replace:
          "else if (result.is === 'unknown' && op === 'listen') this.#learn(tx, store, no); else if (result.is === 'captured')",
      },
    ],
    simulatedOnly: true,
    hunt: onPaxos,
  },
  {
    id: 'WT4',
    title: 'the spec of the registers says that a failed write is final',
    seenIn,
    planted: 'spec of the registers; only the monitor of an implementation can refute it',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/wormspace/spec.js',
        find: '[offering(register, value), unknown]',
        replace: '[register, unknown]',
      },
    ],
    hunt: onPaxos,
  },
  {
    id: 'WT5',
    title: 'the client commits again when a second number arrives',
    seenIn: 'folklore: a retry under a new transaction ID',
    planted: 'client',
    checks: ['LIN'],
    patches: [{ file: 'systems/wormtx/client-core.js', find: '&& pending.state === undefined', replace: '' }],
    hunt: defaults,
  },
];

export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  wormtx: [
    {
      id: 'WT1',
      title: 'a manager aborts because its own write failed',
      seenIn,
      patches: [
        {
          file: protocolFile,
          find: "if (result.is === 'captured')",
          replace:
            "if (result.is === 'unknown' && op === 'write' && store === storeOf(s)) return decide(tx, false, nowMs)(s); if (result.is === 'captured')",
        },
      ],
      size: 2,
      bound: 0,
    },
    {
      id: 'WT2',
      title: 'a manager takes a captured register for a no',
      seenIn,
      patches: capturedIsNo,
      size: 2,
      bound: 0,
    },
  ],
};
