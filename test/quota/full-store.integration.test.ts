/** A small case of full-store.campaign.test.ts. */
import { it } from 'vitest';
import { expectWithinContainer } from './full-store.js';

it.runIf(process.platform === 'linux')(
  'a full store takes overwrites during a checkpoint, a catch-up and a backup',
  async () => {
    await expectWithinContainer({ system: 'raft', application: 'kv', mebibytes: 512, memoryBytesMax: 2 ** 21 });
  },
);
