/** Bugs of shared logs on write-once registers, planted one at a time. */
import type { ExplorationPlant, Hunt, Plant } from '../../src/checks/index.js';

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

const hostFile = 'systems/wormlog/host.js';
const protocolFile = 'systems/wormlog/protocol.js';
const seenIn = 'a design that trusts a failed write or a capture of a write-once register';

export const plants: readonly Plant[] = [
  {
    id: 'WL3',
    title: 'a sequencer grants a position twice',
    seenIn: 'folklore: a counter that is read and not advanced',
    planted: 'host',
    checks: ['RC'],
    patches: [{ file: hostFile, find: 'if (writer !== null) { q.next++;', replace: 'if (writer !== null) {' }],
    hunt: defaults,
  },
  {
    id: 'WL4',
    title: 'the client gives all entries of a batch the first index',
    seenIn: 'folklore: one result for a whole batch',
    planted: 'client',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/wormlog/client-core.js',
        find: 'resultOf(pending.asked, index,',
        replace: 'resultOf(pending.asked, 0,',
      },
    ],
    hunt: defaults,
  },
];

export const explorationPlants: Readonly<Record<string, readonly ExplorationPlant[]>> = {
  'log-holes': [
    {
      id: 'WL1',
      title: 'an appender moves on to another position after an unknown result',
      seenIn,
      patches: [
        {
          file: protocolFile,
          find: "const isLookup = request?.op === 'read' || request?.op === 'fill';",
          replace: `if (request.op === 'append' && result.is === 'unknown') return asking(s, id, request, null, nowMs);
            const isLookup = request?.op === 'read' || request?.op === 'fill';`,
        },
      ],
      size: 1,
      bound: 0,
    },
  ],
  wormlog: [
    {
      id: 'WL2',
      title: 'a new sequencer captures the old segment instead of filling it',
      seenIn,
      patches: [
        {
          file: protocolFile,
          find: 'junkAt(s, q.next)',
          replace: "{ op: 'capture', address: addressAt(s.constants, q.next) }",
        },
        {
          file: protocolFile,
          find: "if (result.is !== 'written' && result.is !== 'trimmed')",
          replace: "if (result.is === 'unknown' || result.is === 'refused')",
        },
      ],
      size: 1,
      bound: 0,
    },
  ],
};
