/** Host bugs that need a structure to reach a size threshold. Simulations lower those thresholds. */
import type { Plant } from '../../../../src/checks/plants/plant.js';
import { crashes } from '../../../../src/checks/plants/storage.js';
import { defaults, library } from './places.js';

export const sizePlants: readonly Plant[] = [
  {
    id: 'R66',
    title: 'compacting a queue drops one item too many',
    seenIn: 'folklore',
    planted: 'host, from 1,024 entries',
    // The host throws if it accesses the lost item in the same step.
    checks: ['RC', 'HOST'],
    simulatedOnly: true,
    patches: [
      {
        file: library('host/position-queue'),
        find: 'this.#items = this.#items.slice(this.#head); this.#head = 0;',
        replace: 'this.#items = this.#items.slice(this.#head + 1); this.#head = 0;',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R67',
    title: 'copying a byte view starts at the beginning of its underlying buffer',
    seenIn: "folklore: a view's buffer is mistaken for its bytes",
    planted: 'host, from 16 KB messages',
    checks: ['RC'],
    simulatedOnly: true,
    patches: [
      {
        file: library('host/own-bytes'),
        find: 'new Uint8Array(bytes)',
        replace: 'new Uint8Array(bytes.buffer.slice(0, bytes.length))',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R68',
    title: 'WAL records that were written early are treated as synced',
    seenIn: 'folklore',
    planted: 'the WAL, from 256 KB of pending records',
    checks: ['LIVE', 'DUR'],
    patches: [
      {
        file: 'src/host/journal/writer.js',
        find: 'this.#end > this.#heldBytesMax) this.flush();',
        replace: 'this.#end > this.#heldBytesMax) { this.flush(); this.#durableBlock = this.#block; }',
      },
    ],
    hunt: { ...crashes, nodes: 3, faults: ['power'], strengths: 10 },
  },
];
