/** Reads the structure of a local module: the role of each variable, and the actions of `Next`. */
import { basename } from 'node:path';
import { ModuleFiles } from '../modules/files.js';
import { LinkedModules } from '../modules/link.js';
import { argOf, callOf, type Local, type Term, type TermOf } from '../modules/terms.js';
import { termsBehind } from '../prove/claim.js';
import { type Source, TlaError } from '../syntax/source.js';
import { Atoms } from '../values/atoms.js';
import { misshapen, propertyName, type Role, roleRemedy } from './refusals.js';
import {
  type Bound,
  bare,
  boundsOf,
  constantOf,
  isBinder,
  isLocal,
  nativeOf,
  opened,
  partsOf,
  primeIn,
  variableOf,
} from './shapes.js';

/** One way to take `Next`. */
export interface Action {
  readonly name: string;
  readonly call: Term;
  /** The node that takes it. An action of the environment, such as a client's request, has none. */
  readonly node: Local | undefined;
  /** Its other arguments, in the order of the call. */
  readonly parameters: readonly Bound[];
}

export interface LocalModule {
  readonly name: string;
  readonly roles: ReadonlyMap<string, Role>;
  /** For each local variable, the `[n \in Nodes |-> e]` of `Init`. */
  readonly initial: ReadonlyMap<string, TermOf<'binder'>>;
  readonly actions: readonly Action[];
  /** The module with all of its definitions and assumptions. */
  readonly linked: LinkedModules;
}

const isNodes = (term: Term): boolean => opened(term).kind === 'call' && constantOf(term) === 'Nodes';

const isFairness = (term: Term): boolean =>
  isBinder(term, 'forall')
    ? partsOf('and', argOf(term, -1)).every(isFairness)
    : term.kind === 'weakFair' || term.kind === 'strongFair';

const definition = (modules: LinkedModules, name: string, example: string): Term => {
  const meaning = modules.scope.names.get(name);
  if (meaning?.kind === 'operator' && meaning.operator.parameters.length === 0)
    return callOf(meaning.operator, [], meaning.operator.span);
  throw new TlaError(undefined, `the module does not define ${name}; add ${name} == ${example}`);
};

const actionsIn = (written: Term, bounds: readonly Bound[]): readonly Action[] => {
  const term = opened(written);
  if (term.kind === 'or') return term.args.flatMap((arg) => actionsIn(arg, bounds));
  if (isBinder(term, 'exists')) return actionsIn(argOf(term, -1), [...bounds, ...boundsOf(term)]);
  const call = bare(written);
  if (call.kind !== 'call' || call.operator.body === undefined)
    return misshapen(call, 'found an action without a name; define it, as in A(n, m) == ..., and use that in Next');
  const { name } = call.operator;
  // A bound name that the action does not get would hide a guard: its set must not be empty.
  const passed = call.args.flatMap((arg) => bounds.filter(({ local }) => isLocal(arg, local)));
  if (call.args.length !== bounds.length || new Set(passed).size !== bounds.length) {
    const remedy = call.args.some((arg) => constantOf(arg) !== undefined) ? `. ${roleRemedy}` : '';
    misshapen(call, `the arguments of ${name} must be exactly the names that Next binds around it${remedy}`);
  }
  const node = bounds.find(({ domain }) => isNodes(domain));
  const parameters = passed.filter((bound) => bound !== node);
  return [{ name: propertyName(call, name), call, node: node?.local, parameters }];
};

const initialValues = (conjuncts: readonly Term[]): ReadonlyMap<string, Term> => {
  const values = new Map<string, Term>();
  for (const term of conjuncts) {
    const variable = nativeOf(term) === '=' ? variableOf(argOf(term, 0)) : undefined;
    if (variable === undefined || values.has(variable))
      return misshapen(term, 'expected Init /\\ [][Next]_vars, where Init has one conjunct v = e for each variable');
    const value = argOf(term, 1);
    for (const inner of termsBehind([value]))
      if (inner.kind === 'call' && typeof inner.operator.declares === 'object')
        misshapen(inner, `the initial value of ${variable} reads a variable; use only constants`);
    values.set(propertyName(term, variable), opened(value));
  }
  return values;
};

/** Throws a `TlaError` if the module does not have the form of a local one. */
export const readLocalModule = (source: Source, libraries: readonly string[]): LocalModule => {
  const files = new ModuleFiles(source, libraries);
  const modules = new LinkedModules(files, new Atoms());
  for (const { error } of modules.hidings) throw error;
  const { text: moduleName, span } = files.root.name;
  // `prove` finds a module's monitor by this name.
  if (basename(source.path) !== `${moduleName}.tla`) throw new TlaError(span, `rename the file to ${moduleName}.tla`);
  const spec = definition(modules, 'Spec', 'Init /\\ [][Next]_vars');
  const conjuncts = partsOf('and', spec).filter((term) => !isFairness(term));
  const always = conjuncts.find((term) => term.kind === 'always' && opened(argOf(term, 0)).kind === 'square');
  if (always === undefined) return misshapen(spec, 'expected Spec == Init /\\ [][Next]_vars');
  const values = initialValues(conjuncts.filter((term) => term !== always));
  const channels = partsOf(
    'tuple',
    definition(modules, 'Channels', '<<...>> with the variables that hold packets'),
  ).map((term) => variableOf(term) ?? misshapen(term, 'Channels must be a tuple of variables'));
  const roles = new Map<string, Role>();
  const initial = new Map<string, TermOf<'binder'>>();
  for (const { name } of modules.variables) {
    const value = values.get(name) ?? misshapen(spec, `Init does not set ${name}; add ${name} = ...`);
    const isChannel = channels.includes(name);
    if (isChannel && (value.kind !== 'set' || value.args.length > 0))
      misshapen(value, `the channel ${name} must be empty at first; write ${name} = {}`);
    if (primeIn(value) !== undefined) misshapen(value, `the initial value of ${name} has a prime; remove it`);
    if (isBinder(value, 'function') && value.patterns.length === 1 && isNodes(argOf(value, 0)))
      initial.set(name, value);
    roles.set(name, isChannel ? 'channel' : initial.has(name) ? 'local' : 'ghost');
  }
  const next = argOf(opened(argOf(always, 0)), 0);
  const actions = actionsIn(next, []);
  if (actions.every(({ node }) => node === undefined))
    misshapen(next, 'no action belongs to a node; declare CONSTANT Nodes, and write \\E n \\in Nodes : A(n)');
  for (const action of actions)
    if (actions.find(({ name }) => name === action.name) !== action)
      misshapen(action.call, `Next uses ${action.name} twice; give one of the two another name`);
  return { name: moduleName, roles, initial, actions, linked: modules };
};
