/** The static checks of an algorithm. They also cover macros, procedures and archetypes that nothing uses. */
import { TlaError } from '../../syntax/source.js';
import type { AlgorithmOptions } from '../syntax/find.js';
import {
  type Algorithm,
  type Block,
  type Declaration,
  type Label,
  labelsIn,
  type MappingMacro,
  type Routine,
  type Statement,
  statementsIn,
} from '../syntax/tree.js';
import { checkArguments, checkInstance, named } from './arguments.js';
import { checkDistinct, type LabelRules, withLabels } from './labels.js';
import { MacroExpander } from './macros.js';
import { checkNames, type Visibility } from './names.js';

/** An algorithm without macro calls, with all the labels that it needs, and with the options applied. */
export interface CheckedAlgorithm extends Algorithm {
  /** The names that the module and the `define` block declare. */
  readonly outerNames: ReadonlySet<string>;
  /** The variables of processes and procedures that other ones may name, as plain PlusCal allows. */
  readonly sharedLocals: readonly Declaration[];
  readonly allowsTermination: boolean;
}

const declaredBy = ({ parameters, variables }: Routine): Declaration[] => [...parameters, ...variables];

const byName = (declarations: readonly Declaration[]): Map<string, Declaration> =>
  new Map(declarations.map((declaration) => [declaration.name.text, declaration]));

const refuseStatements = (block: Block, kinds: readonly Statement['kind'][], where: string): void => {
  const found = statementsIn(block).find(({ kind }) => kinds.includes(kind));
  if (found === undefined) return;
  const home =
    found.kind === 'yield'
      ? 'a mapping macro'
      : found.kind === 'return'
        ? 'a procedure'
        : 'a process, archetype or procedure';
  throw new TlaError(found.span, `found "${found.kind}" in ${where}; expected it only in ${home}`);
};

const refuseLabels = (block: Block, where: string): void => {
  for (const { name } of labelsIn(block))
    throw new TlaError(name.span, `found the label ${name.text} in ${where}, which cannot contain labels; remove it`);
};

const checkDeclarations = (algorithm: Algorithm): void => {
  const { variables, macros, mappingMacros, procedures, archetypes, processes, instances } = algorithm;
  const kinds = {
    variable: variables,
    macro: macros,
    'mapping macro': mappingMacros,
    procedure: procedures,
    archetype: archetypes,
    process: [...processes, ...instances],
  };
  for (const [what, declared] of Object.entries(kinds))
    checkDistinct(
      declared.map(({ name }) => name),
      what,
    );
  for (const { parameters } of macros) checkDistinct(parameters, 'parameter');
  const groups = [...procedures, ...archetypes, ...processes].map(declaredBy);
  for (const group of groups)
    checkDistinct(
      group.map(({ name }) => name),
      'variable',
    );
  for (const { name } of [...variables, ...groups.flat()])
    if (/^(?:pc|self|\$.*)$/.test(name.text) || (name.text === 'stack' && procedures.length > 0))
      throw new TlaError(name.span, `the name ${name.text} is reserved; rename the variable`);
  for (const { name, initial } of procedures.flatMap(declaredBy))
    if (initial?.isChoice === true)
      throw new TlaError(name.span, `found "\\in" for a variable of a procedure; expected "${name.text} = ..."`);
};

const labelRulesOf = (
  { isModular, processes, procedures, archetypes }: Algorithm,
  options: AlgorithmOptions,
): LabelRules => {
  const taken = new Set(
    [...processes, ...procedures, ...archetypes].flatMap(({ body }) => labelsIn(body)).map(({ name }) => name.text),
  );
  const isUnlabeled = taken.size === 0 && processes.some(({ ids }) => ids === undefined);
  let count = 0;
  const newLabel: LabelRules['newLabel'] = (span): Label => {
    do count++;
    while (taken.has(`Lbl_${count}`));
    return { name: { text: `Lbl_${count}`, span }, modifier: undefined };
  };
  return { allowsReassignment: isModular, newLabel: options.addsLabels || isUnlabeled ? newLabel : undefined };
};

/** The procedures that `routine` calls, directly or not. */
const reachableFrom = (algorithm: Algorithm, routines: readonly Routine[]): Set<Routine> => {
  const reached = new Set<Routine>();
  const visit = ({ body }: Routine): void => {
    for (const statement of statementsIn(body)) {
      const callee =
        statement.kind === 'call' ? named(algorithm.procedures, statement.procedure, 'procedure') : undefined;
      if (callee === undefined || reached.has(callee)) continue;
      reached.add(callee);
      visit(callee);
    }
  };
  routines.forEach(visit);
  return reached;
};

const checkCalls = (algorithm: Algorithm, routine: Routine): void => {
  const own = byName([...routine.parameters.filter(({ isRef }) => !isRef), ...routine.variables]);
  for (const statement of statementsIn(routine.body)) {
    if (statement.kind !== 'call') continue;
    const callee = named(algorithm.procedures, statement.procedure, 'procedure');
    checkArguments(callee, statement.procedure, statement.args, false);
    // The inner call would reuse the variable that the reference points at.
    for (const arg of statement.args)
      if (arg.kind === 'ref' && own.has(arg.name.text) && reachableFrom(algorithm, [callee]).has(routine))
        throw new TlaError(
          arg.name.span,
          `${routine.name.text} passes its own variable ${arg.name.text} by ref in a recursive call; pass its value, or a variable of the process`,
        );
  }
};

const mappingNames = ['$variable', '$value'].map(
  (name) => [name, `found ${name} outside a mapping macro; expected a variable`] as const,
);

const checkBodies = (algorithm: CheckedAlgorithm): void => {
  const { variables: globals, procedures, archetypes, processes, outerNames, sharedLocals } = algorithm;
  const routines = [...procedures, ...archetypes, ...processes];
  const isolated = new Set([...archetypes, ...reachableFrom(algorithm, archetypes)]);
  const locals = routines
    .flatMap(declaredBy)
    .map(({ name }) => name.text)
    .filter((name) => !outerNames.has(name));
  const foreign = locals.map(
    (name) =>
      [name, `${name} is a variable of another process or procedure; declare it here, or make it global`] as const,
  );
  for (const routine of routines) {
    const { text } = routine.name;
    const hidden = isolated.has(routine) ? [...globals.map(({ name }) => name.text), 'pc'] : [];
    const outside = hidden.map(
      (name) =>
        [
          name,
          `${text} uses the global variable ${name}, but an archetype reaches globals only through parameters; pass it by ref`,
        ] as const,
    );
    const variables = byName([...(isolated.has(routine) ? [] : [...sharedLocals, ...globals]), ...declaredBy(routine)]);
    refuseStatements(routine.body, procedures.includes(routine) ? ['yield'] : ['yield', 'return'], text);
    checkCalls(algorithm, routine);
    checkNames(
      { variables, refused: new Map([...foreign, ...outside, ...mappingNames]) },
      routine.body,
      declaredBy(routine),
    );
  }
  for (const { name, read, write } of algorithm.mappingMacros) {
    const variables = byName([...globals, { name: { ...name, text: '$variable' }, initial: undefined }]);
    const inRead: Visibility['refused'] = new Map([
      ...foreign,
      ['$value', 'found $value in "read"; it exists only in "write"'],
    ]);
    checkNames({ variables, refused: inRead }, read);
    checkNames({ variables, refused: new Map(foreign) }, write);
  }
};

const expandedMapping = (macro: MappingMacro, expander: MacroExpander): MappingMacro => {
  const [read, write] = [expander.expand(macro.read), expander.expand(macro.write)];
  const where = `the mapping macro ${macro.name.text}`;
  refuseLabels([...read, ...write], where);
  refuseStatements([...read, ...write], ['while', 'goto', 'call', 'return'], where);
  return { name: macro.name, read, write };
};

const sharedLocalsOf = (
  { isModular, procedures, processes }: Algorithm,
  outerNames: ReadonlySet<string>,
): Declaration[] => {
  const locals = isModular ? [] : [...procedures, ...processes].flatMap(declaredBy);
  return locals.filter(
    (local) =>
      !outerNames.has(local.name.text) &&
      !locals.some((other) => other !== local && other.name.text === local.name.text),
  );
};

/** `outerNames` are the names that the module and the `define` block declare. Throws a `TlaError`. */
export const checkAlgorithm = (
  algorithm: Algorithm,
  options: AlgorithmOptions,
  outerNames: ReadonlySet<string>,
): CheckedAlgorithm => {
  checkDeclarations(algorithm);
  const expander = new MacroExpander(algorithm.macros);
  for (const { name, body } of algorithm.macros) {
    refuseLabels(body, `the macro ${name.text}`);
    expander.expand(body);
  }
  const rules = labelRulesOf(algorithm, options);
  const prepared = <R extends Routine>(routine: R): R =>
    withLabels({ ...routine, body: expander.expand(routine.body) }, rules);
  // Without processes, every kind of fairness means weak fairness of Next, which labels do not modify.
  const isSingle = algorithm.processes.some(({ ids }) => ids === undefined);
  const isFair = algorithm.isFair || options.isNextFair;
  const fairness = isSingle ? 'unfair' : options.fairness;
  const withFairness = <P extends Algorithm['processes' | 'instances'][number]>(process: P): P =>
    process.fairness === 'unfair' || options.removesFairness ? { ...process, fairness } : process;
  const checked: CheckedAlgorithm = {
    ...algorithm,
    isFair: isSingle ? isFair || options.fairness !== 'unfair' : isFair && !options.removesFairness,
    macros: [],
    mappingMacros: algorithm.mappingMacros.map((macro) => expandedMapping(macro, expander)),
    procedures: algorithm.procedures.map(prepared),
    archetypes: algorithm.archetypes.map(prepared),
    processes: algorithm.processes.map(prepared).map(withFairness),
    instances: algorithm.instances.map(withFairness),
    outerNames,
    sharedLocals: sharedLocalsOf(algorithm, outerNames),
    allowsTermination: options.allowsTermination,
  };
  checkBodies(checked);
  for (const instance of checked.instances) checkInstance(checked, instance);
  return checked;
};
