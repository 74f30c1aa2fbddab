/** Bugs in the encoding and the assembly of a copy of `kv`. Host and protocol share that code, in every engine. */
import type { Hunt, Plant } from './plant.js';

const file = 'src/replication/shared/applications/kv.js';

/** The log is truncated at once, and a piece holds one key. */
const hunt: Hunt = {
  runs: 200,
  steps: 1000,
  parameters: { retainOpsMax: 1, pieceBytesMax: 24 },
  systemOptions: { app: 'kv' },
};

const common = { planted: 'code that host and protocol share', checks: ['REF'], hunt } as const;

/** Every engine must discard such a copy. */
export const copyPlants: readonly Plant[] = [
  {
    id: 'CP1',
    title: 'the encoder of a state skips one key after each piece',
    seenIn: 'folklore: a cursor that is off by one',
    patches: [{ file, find: 'next: new Uint8Array(last.key) };', replace: 'next: new Uint8Array(keyBytesOf(key)) };' }],
    ...common,
  },
  {
    id: 'CP2',
    title: "the receiver of a state drops the keys' expiry times",
    seenIn: 'folklore: a field that the decoder forgets',
    patches: [{ file, find: 'draft.set(stateKey(key), endsAtMs);', replace: '{}' }],
    ...common,
  },
];
