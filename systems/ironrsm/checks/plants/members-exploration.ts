/** Bugs injected into the model of a membership change (`models/members.ts`), for the model checker. */
import type { ExplorationPlant, Patch } from '../../../../src/checks/plants/plant.js';

const patch = (find: string, replace: string): Patch => ({
  file: 'systems/ironrsm/checks/models/members.js',
  find,
  replace,
});

const bounds = { size: 1, bound: 2 };

export const membersExplorationPlants: readonly ExplorationPlant[] = [
  {
    id: 'C1',
    title: 'decisions of the old configuration still count after the change',
    seenIn: 'no known case; a risk of stop-sign reconfiguration',
    patches: [patch('operation > end ? [] : this.chosen(s, 0, operation)', 'this.chosen(s, 0, operation)')],
    ...bounds,
  },
  {
    id: 'C2',
    title: 'replicas act in the new configuration before they know that the change was chosen',
    seenIn: 'no known case; a risk of adding members',
    patches: [patch('knows[replica] === (of === 1)', '(of === 1 || !knows[replica])')],
    ...bounds,
  },
];
