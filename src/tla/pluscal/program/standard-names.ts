/** The names that the standard translator gives to declarations that share a name, such as `i_`, `i_W` and `i`. */
import type { Name } from '../../syntax/tree.js';
import { type Algorithm, labelsIn, type Routine } from '../syntax/tree.js';
import type { Renaming } from './names.js';

/** The standard translator visits the declarations kind by kind, and extends each name until it is unique. */
export const standardRenaming = ({ variables, procedures, processes }: Algorithm): Renaming => {
  const named = processes.filter(({ ids }) => ids !== undefined);
  const routines = [...procedures, ...named];
  const ownerless = (list: readonly { name: Name }[]) => list.map(({ name }) => ({ name, owner: '' }));
  const owned = (list: readonly Routine[], partsOf: (routine: Routine) => readonly { name: Name }[]) =>
    list.flatMap((routine) =>
      partsOf(routine).map(({ name }) => ({ name, owner: routines.includes(routine) ? routine.name.text : '' })),
    );
  const kinds = [
    owned([...procedures, ...processes], ({ body }) => labelsIn(body)),
    ownerless(procedures),
    ownerless(named),
    owned(named, (routine) => routine.variables),
    owned(procedures, (routine) => routine.variables),
    owned(procedures, (routine) => routine.parameters),
  ];
  const renaming = new Map<Name, string>();
  const all = [...variables, ...kinds.flat()];
  const textOf = (name: Name): string => renaming.get(name) ?? name.text;
  for (const [kind, declarations] of kinds.entries())
    for (const { name, owner } of declarations)
      for (let i = 0; all.some((other) => other.name !== name && textOf(other.name) === textOf(name)); i++)
        renaming.set(name, textOf(name) + (`_${owner}`[i] ?? kind + 1));
  return renaming;
};
