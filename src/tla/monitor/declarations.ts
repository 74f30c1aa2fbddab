/** Reads what a local module says about its constants and variables. No generated action depends on this. */
import { argOf, callOf, type Term } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';
import type { LocalModule } from './local-module.js';
import { constantOf, nativeOf, opened, partsOf, variableOf } from './shapes.js';

/** `name \in set`, or `name \subseteq set`. */
export interface Declaration {
  readonly isSubset: boolean;
  readonly set: Term;
}

/** Types and assumptions may use what a monitor does not support, such as recursion. They then say nothing here. */
export const unlessRefused = <T>(read: () => T, otherwise: T): T => {
  try {
    return read();
  } catch (error) {
    if (error instanceof TlaError) return otherwise;
    throw error;
  }
};

/** The definition `name`, if the module has one without parameters. */
export const definitionIn = ({ linked }: LocalModule, name: string): Term | undefined => {
  const meaning = linked.scope.names.get(name);
  if (meaning?.kind !== 'operator' || meaning.operator.parameters.length > 0) return undefined;
  return meaning.operator.body && callOf(meaning.operator, [], meaning.operator.span);
};

/** The names of the module's constants that are no operators. */
export const constantsIn = ({ linked }: LocalModule): readonly string[] =>
  [...linked.scope.names].flatMap(([name, meaning]) => {
    const operator = meaning.kind === 'operator' ? meaning.operator : undefined;
    return operator?.declares === 'constant' && !operator.body && operator.parameters.length === 0 ? name : [];
  });

/** The first conjunct of an assumption or of `TypeOK` that gives a constant or a variable its set. */
export const declarationOf = (module: LocalModule, name: string): Declaration | undefined => {
  const typeOk = definitionIn(module, 'TypeOK');
  for (const term of [...module.linked.assumptions, ...(typeOk ? [typeOk] : [])].flatMap((all) =>
    partsOf('and', all),
  )) {
    const native = nativeOf(term);
    const left = native === '\\in' || native === '\\subseteq' ? opened(argOf(term, 0)) : undefined;
    if (left?.kind === 'call' && (constantOf(left) ?? variableOf(left)) === name)
      return { isSubset: native !== '\\in', set: opened(argOf(term, 1)) };
  }
  return undefined;
};
