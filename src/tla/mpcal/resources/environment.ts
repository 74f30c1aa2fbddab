/** For the models of resources whose values come from outside the spec, such as from the clock. */
import type { Access, Cells } from '../shared/resource.js';
import type { Data } from '../values/index.js';

/**
 * Checks that the read macro can yield `value`. In the spec, another process may have set the cell, such as the one
 * that crashed. That process does not run on this node, so the cell is set to `cell` if the macro needs it.
 */
export const readFromEnvironment = (cells: Cells, access: Access, value: Data, cell: Data = value): void => {
  if (cells.tryRead(access, value)) return;
  cells.set(access, cell);
  cells.read(access, value);
};
