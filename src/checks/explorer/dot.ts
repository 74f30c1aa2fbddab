/** Writes the graph of the explored states in Graphviz's DOT language. */
import { writeFileSync } from 'node:fs';
import { ExploreRefusal } from './exploration.js';
import type { ActionValue, StateModel } from './model.js';
import { shownAction, shownFields } from './shown.js';
import { StateKey } from './state-key.js';
import { noParent, type StateTable } from './state-table.js';
import type { Emission } from './steps.js';
import { walking } from './walk.js';

const fieldLengthMax = 2_000;
const bufferedLengthMax = 2 ** 20;

const escaped = (text: string): string => text.replace(/["\\]/g, '\\$&').replace(/\p{Cc}/gu, ' ');

/** Throws an `ExploreRefusal` if the file cannot be written. */
export const writeDot = (path: string, text: string, flag: 'w' | 'a'): void => {
  try {
    writeFileSync(path, text, { flag });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ExploreRefusal(`The graph cannot be written to ${path} (${code}). Name another file.`);
  }
};

/** Explores the states once more, and yields after each. It omits states beyond the bounds. */
export function* dumpGraph<S, A extends ActionValue>(
  {
    model,
    table,
    symmetry,
  }: { readonly model: StateModel<S, A>; readonly table: StateTable; readonly symmetry: boolean },
  isComplete: boolean,
  path: string,
): Generator<void, void> {
  const key = new StateKey(model, symmetry);
  let text = '';
  const found = (id: number, state: S): void => {
    if (table.isCut(id)) return;
    const lines = shownFields(model, state, fieldLengthMax).map((line) => `${escaped(line)}\\l`);
    text += `  ${id} [label="${lines.join('')}"${table.parentOf(id) === noParent ? ', style=filled' : ''}];\n`;
  };
  const visit = (id: number, _: S, emissions: readonly Emission<S, A>[]): void => {
    const edges = new Set<string>();
    for (const { action, next } of emissions) {
      key.of(next);
      const target = table.find(key.hi, key.lo);
      if (target >= 0 && !table.isCut(target))
        edges.add(`  ${id} -> ${target} [label="${escaped(shownAction(model, action))}"];\n`);
    }
    text += [...edges].join('');
  };
  // After an early stop, the states that were still in the queue get no edges.
  let end = isComplete ? table.size : 0;
  for (let id = 0; id < table.size; id++) end = Math.max(end, table.parentOf(id) + 1);
  writeDot(path, `digraph "${escaped(model.name)}" {\n  node [shape=box];\n`, 'w');
  for (const _ of walking(model, table, symmetry, { found, visit }, end)) {
    if (text.length > bufferedLengthMax) {
      writeDot(path, text, 'a');
      text = '';
    }
    yield;
  }
  writeDot(path, `${text}}\n`, 'a');
}
