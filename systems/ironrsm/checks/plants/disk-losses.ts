/** Bugs in the defenses against a disk that has lost durable data. */
import type { RsmHunt, RsmPlant } from './places.js';

const guard = 'src/node/storage/storage-guard.js';
const witness = 'src/node/bootstrap/rollback-witness.js';

const huntWith = (...faults: readonly string[]): RsmHunt => ({
  runs: 100,
  steps: 1000,
  nodes: 3,
  faults,
  strengths: 1,
  systemOptions: { changes: false },
});

export const diskLossPlants: readonly RsmPlant[] = [
  {
    id: 'DL1',
    title: 'a damaged last record is taken for a torn write, although the high-water mark covers it',
    seenIn: 'CTRL, FAST 2018',
    planted: 'recovery',
    checks: ['DUR'],
    patches: [{ file: guard, find: 'mark !== undefined && isAhead(mark, recovered)', replace: 'false' }],
    hunt: huntWith('truncate'),
  },
  {
    id: 'DL2',
    title: 'the high-water mark is written at startup only',
    seenIn: 'none known',
    planted: 'the storage guard',
    checks: ['DUR'],
    patches: [{ file: guard, find: 'this.#highWater?.write(0, progress.reached);', replace: '' }],
    hunt: huntWith('truncate'),
  },
  {
    id: 'DL3',
    title: 'progress is reported before it is durable, so an intact replica is blamed after a power failure',
    seenIn: 'none known',
    planted: 'the WAL',
    checks: ['DUR', 'LIVE'],
    patches: [
      {
        file: 'src/node/storage/durable-node.js',
        find: 'const step = this.#lastStep;',
        replace: 'const step = this.#lastStep; this.#reportDurable(step);',
      },
    ],
    hunt: huntWith('power', 'truncate'),
  },
  {
    id: 'DL4',
    title: 'a rollback is noticed only if the node has restarted since the copy was made',
    seenIn: 'none known; a check of a restart counter alone has this gap',
    planted: 'the witness',
    checks: ['DUR'],
    patches: [
      {
        file: witness,
        find: 'if (mark !== null && showsLoss(mark, own))',
        replace: 'if (mark !== null && mark.start > own.recovered.start && showsLoss(mark, own))',
      },
    ],
    hunt: huntWith('rollback'),
  },
  {
    id: 'DL5',
    title: 'a witness forgets the progress of its peers when it restarts',
    seenIn: 'none known',
    planted: 'the storage guard',
    checks: ['DUR'],
    patches: [{ file: guard, find: 'this.peerMarks.load();', replace: '' }],
    hunt: huntWith('rollback'),
  },
  {
    id: 'DL6',
    title: 'a replica that set its files aside votes again under its old incarnation ID',
    seenIn: 'CTRL, FAST 2018',
    planted: 'the storage guard',
    checks: ['DUR'],
    patches: [{ file: guard, find: 'life: draw(), clockSinceMs', replace: 'life: old.life, clockSinceMs' }],
    hunt: huntWith('truncate'),
  },
  {
    id: 'DL7',
    title: 'a witness blames a replica for exactly the position that it has recovered',
    seenIn: 'none known',
    planted: 'the witness',
    checks: ['DUR'],
    patches: [
      {
        file: witness,
        find: 'mark.life === own.life && isAhead(mark,',
        replace: 'mark.life === own.life && isAhead(mark.run === own.run ? mark : { ...mark, step: mark.step + 1 },',
      },
    ],
    hunt: huntWith('restart', 'rollback'),
  },
];
