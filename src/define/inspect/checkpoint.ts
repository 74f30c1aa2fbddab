/** Lists a checkpoint of the model checker. It holds the keys of states, not the states, so no model is needed. */
import { readCheckpointFile } from '../../checks/explorer/checkpoint.js';
import { ExploreRefusal } from '../../checks/explorer/exploration.js';
import { hole, noParent, StateTable, type TableMemory } from '../../checks/explorer/state-table.js';
import { E } from '../../spec/prelude.js';
import type { InspectedFile, InspectedRecord } from './inspected-file.js';

export { checkpointMagic } from '../../checks/explorer/checkpoint.js';

function* statesIn(memory: TableMemory, head: number): Generator<InspectedRecord> {
  const table = new StateTable(memory, false);
  const word = (at: number): string => (memory.keys[at] as number).toString(16).padStart(8, '0');
  for (let id = 0; id < table.size; id++) {
    const parent = table.parentOf(id);
    if (parent === hole) continue;
    yield {
      type: 'state',
      id,
      key: word(2 * id) + word(2 * id + 1),
      parent: parent === noParent ? null : parent,
      via: table.viaOf(id),
      withinBounds: !table.isCut(id),
      explored: id < head && !table.isCut(id),
    };
  }
}

/** `Left`: why the file cannot be read. */
export const inspectCheckpoint = (path: string): E.Either<string, InspectedFile> => {
  try {
    const { header, memory } = readCheckpointFile(path);
    const { format: _, version, ...rest } = header;
    return E.right({ kind: 'checkpoint', version, header: rest, records: () => statesIn(memory, header.head) });
  } catch (error) {
    if (error instanceof ExploreRefusal) return E.left(error.message.replace(/\.$/, ''));
    throw error;
  }
};
