/** Bugs in the key-value application's TTLs and atomic command groups. */
import { quick, type RsmHunt, type RsmPlant } from './places.js';

const application = 'src/replication/shared/applications/kv.js';

/** Runs only the key-value application. */
const keysAlone: RsmHunt = { ...quick, systemOptions: { app: 'kv' } };

export const ttlPlants: readonly RsmPlant[] = [
  {
    id: 'LV1',
    title: "a key expires by the machine's clock instead of the log's",
    seenIn: 'folklore',
    planted: 'the key-value application, which host and judge share',
    checks: ['RC'],
    patches: [
      { file: application, find: 'swept(state, timeMs), right, timeMs,', replace: 'state, right, performance.now(),' },
    ],
    hunt: keysAlone,
  },
  {
    id: 'LV2',
    title:
      'an atomic group of commands is applied in part, and the last command reports a result that it did not produce',
    seenIn: 'folklore',
    planted: 'the key-value application, which host and judge share',
    checks: ['LIN'],
    patches: [{ file: application, find: 'state = one.state;', replace: 'if (replies.length < 1) state = one.state;' }],
    hunt: keysAlone,
  },
  {
    id: 'LV3',
    title: 'a transaction is not charged for the values that it creates, so a short one can exhaust the memory',
    seenIn: 'Ironkeel 0.7.0',
    planted: 'the key-value application, which host and judge share',
    checks: ['LIN'],
    patches: [{ file: 'src/key-value/budget.js', find: 'return this.spend(run.roomBytes);', replace: 'return true;' }],
    hunt: keysAlone,
  },
];
