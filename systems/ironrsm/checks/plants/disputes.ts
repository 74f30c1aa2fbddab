/** Bugs in the rollback after a failed position. Only deviating machines show them. */
import type { Patch } from '../../../../src/checks/plants/plant.js';
import { library, type RsmHunt, type RsmPlant } from './places.js';

const hunt: RsmHunt = { runs: 60, steps: 600, nodes: 3, faults: ['delay'], application: 'diverging' };

const plant = (id: string, title: string, patch: Patch): RsmPlant => ({
  id,
  title,
  seenIn: 'folklore',
  planted: patch.file.startsWith('src/node') ? "the node's confirmation" : 'the rollback, which host and judge share',
  checks: ['INV'],
  patches: [patch],
  simulatedOnly: true,
  hunt,
});

/** The plants of failed positions. */
export const disputePlants: readonly RsmPlant[] = [
  plant('DP1', 'a rollback keeps the replies to the requests that it has failed', {
    file: library('shared/rollback'),
    find: 'undone: undone.reverse()',
    replace: 'undone: []',
  }),
  plant('DP2', 'the replies that waited before a rollback leave with the next confirmation', {
    file: 'src/node/confirmation/confirmation.js',
    find: '#startOver() { this.held.discard();',
    replace: '#startOver() {',
  }),
];
