/**
 * Shows that a stored PlusCal translation means the same as a fresh one, so that checking one covers both. A wrong
 * "same" would be a false pass, so every doubt gives "different".
 */
import { coreModules, coreOperators } from '../library/core.js';
import { standardModules } from '../library/modules.js';
import type { Native } from '../library/native.js';
import { Analysis } from '../modules/facts.js';
import type { LinkedModules } from '../modules/link.js';
import type { Term } from '../modules/terms.js';
import { reservedLabels } from '../pluscal/checks/labels.js';
import { isStackOverflow, TlaError } from '../syntax/source.js';
import { Describer } from './describer.js';
import { type Description, Descriptions, Indescribable } from './descriptions.js';
import { describePath, type Path, pathsOf } from './paths.js';
import { noLocals, outermost } from './scoped.js';

/** What a check uses of one text. Every term is closed. */
export interface Formulas {
  readonly modules: LinkedModules;
  /** The next-state action, if the check evaluates it without its subscript. */
  readonly next?: Term | undefined;
  /** Each list is a conjunction, and is compared with the list at the same index of the other text. */
  readonly lists: readonly (readonly Term[])[];
}

const tlc = standardModules.get('TLC')?.natives ?? {};

/** The results of these operators do not depend on the order of strings. That of CHOOSE does. */
const orderless: ReadonlySet<Native | 'choose' | undefined> = new Set([
  ...Object.values(coreOperators),
  ...[...Object.values(coreModules), standardModules.get('Sequences')].flatMap((module) =>
    Object.values(module?.natives ?? {}),
  ),
  ...['Assert', 'Print', 'PrintT', ':>', '@@', 'Permutations'].map((name) => tlc[name]),
]);

const variablesOf = ({ variables }: LinkedModules): string[] =>
  variables.flatMap(({ name, isHidden }) => (isHidden ? [] : [name])).sort();

/** The algorithm does not decide where "Done" first appears. The stored text has it where TLC would. */
const haveSameOrder = (a: readonly string[], b: readonly string[]): boolean => {
  const common = new Set(a).intersection(new Set(b));
  common.delete(reservedLabels.done);
  const others = b.filter((text) => common.has(text));
  return a.filter((text) => common.has(text)).every((text, i) => text === others[i]);
};

interface Meaning {
  readonly describer: Describer;
  readonly paths: ReadonlyMap<Description, Path>;
  readonly rest: Description;
}

const meaningOf = (table: Descriptions, { modules, next, lists }: Formulas): Meaning => {
  const variables = variablesOf(modules);
  const describer = new Describer(table, new Analysis(), variables);
  const conjunctsOf = (term: Term): readonly Description[] => {
    const whole = describer.value({ term, scope: noLocals }, outermost);
    return table.tree(whole).label === 'and' ? table.tree(whole).parts : [whole];
  };
  const paths = next === undefined ? [] : pathsOf(describer, { term: next, scope: noLocals }, outermost);
  return {
    describer,
    paths: new Map(paths.map((path) => [describePath(table, path), path])),
    rest: table.of(
      variables.join(),
      lists.map((list) => table.of('and', list.flatMap(conjunctsOf))),
    ),
  };
};

const compare = (stored: Formulas, fresh: Formulas): boolean => {
  const table = new Descriptions();
  const [a, b] = [meaningOf(table, stored), meaningOf(table, fresh)];
  // The standard translator omits `Terminating` if a process loops forever. That step can only remove a deadlock.
  const hasSamePaths =
    a.paths.keys().every((key) => b.paths.has(key)) &&
    b.paths.entries().every(([key, path]) => a.paths.has(key) || b.describer.isTerminating(path));
  if (a.rest !== b.rest || !hasSamePaths) return false;
  return a.describer.uses.isSubsetOf(orderless) || haveSameOrder(stored.modules.atoms.texts, fresh.modules.atoms.texts);
};

/** Whether the formulas of the two texts are shown to mean the same. False if `formulasOf` throws a `TlaError`. */
export const meanTheSame = <Text>(formulasOf: (text: Text) => Formulas, stored: Text, fresh: Text): boolean => {
  try {
    return compare(formulasOf(stored), formulasOf(fresh));
  } catch (error) {
    // The caller now checks the algorithm by itself, and that check reports any mistake in it.
    if (error instanceof Indescribable || error instanceof TlaError || isStackOverflow(error)) return false;
    throw error;
  }
};
