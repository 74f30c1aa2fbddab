/**
 * Translates a program into the units of a TLA+ module. The variables and definitions have the names and the meaning
 * that the standard translator gives them: `vars`, `ProcSet`, `Init`, one action per label and process, `Next`, `Spec`
 * and `Termination`.
 */
import type { Definition, Expression, Unit } from '../../syntax/tree.js';
import { reservedLabels } from '../checks/labels.js';
import { translationNames } from '../program/instantiate.js';
import { type Renaming, UniqueNames } from '../program/names.js';
import type { Code, EnvironmentAction, Process, Program, Step } from '../program/program.js';
import type { Selection } from '../syntax/tree.js';
import { actionOf, environmentActionOf } from './action.js';
import { idSetOf, initOf, withSelf } from './init.js';
import { Nodes } from './nodes.js';
import { StateLayout } from './state.js';

/** The code itself, and all procedures that it may call. */
const reachableFrom = (code: Code): Set<Code> => {
  const reached = new Set([code]);
  for (const { callees } of reached) for (const callee of callees) reached.add(callee);
  return reached;
};

class Translator {
  readonly #program: Program;
  readonly #layout: StateLayout;
  readonly #nodes: Nodes;
  readonly #outerNames: ReadonlySet<string>;
  readonly #names: UniqueNames;
  readonly #definitions: Definition[] = [];
  /** The application of each step's and each code's action, with `self` as its argument if it takes one. */
  readonly #actions = new Map<Step | Code, Expression>();

  constructor(program: Program, outerNames: ReadonlySet<string>, renaming: Renaming) {
    this.#program = program;
    this.#layout = new StateLayout(program);
    this.#nodes = new Nodes(program.name.span);
    this.#outerNames = outerNames;
    const codes = [...program.procedures, ...program.processes.map(({ code }) => code)];
    const declared = [...this.#layout.variables, ...codes].map(({ name }) => name.text);
    const labels = codes.flatMap(({ steps }) => steps.map(({ label }) => label.name.text));
    this.#names = new UniqueNames([...translationNames, ...outerNames, ...declared], labels, renaming);
  }

  units(): Unit[] {
    const [nodes, layout] = [this.#nodes, this.#layout];
    const { definitions, procedures, processes } = this.#program;
    const { span } = nodes;
    this.#define(
      'vars',
      nodes.list(
        'tuple',
        layout.variables.map(({ name }) => nodes.apply(name.text)),
      ),
    );
    const idSets = processes.flatMap(({ ids }) => (ids === undefined ? [] : [idSetOf(ids)]));
    if (layout.hasIds)
      this.#define(
        'ProcSet',
        idSets.reduce((union, set) => nodes.apply('\\cup', union, set)),
      );
    this.#define('Init', initOf(layout));
    for (const { code, ids } of processes) this.#addActions(code, ids);
    for (const code of procedures) this.#addActions(code, this.#everyone);
    for (const action of this.#program.environment) {
      const body = environmentActionOf(layout, action);
      this.#definitions.push(new Nodes(action.name.span).definition(action.name.text, ['$group'], body));
    }
    this.#addSpec();
    this.#addArgumentAliases();
    const needsDefault = layout.variables.some(
      (variable) => variable.initial === undefined && variable !== layout.pc && variable !== layout.stack,
    );
    const constants =
      needsDefault && !this.#outerNames.has('defaultInitValue')
        ? [{ name: nodes.name('defaultInitValue'), arity: 0 }]
        : [];
    return [
      { kind: 'constants', constants, span },
      { kind: 'variables', names: layout.variables.map(({ name }) => name), span },
      ...[...definitions, ...this.#definitions].map(
        (definition): Unit => ({ kind: 'definition', definition, isLocal: false, span }),
      ),
    ];
  }

  get #everyone(): Selection | undefined {
    return this.#layout.hasIds ? { isChoice: true, value: this.#nodes.apply('ProcSet') } : undefined;
  }

  #define(name: string, body: Expression): void {
    this.#definitions.push(this.#nodes.definition(name, [], body));
  }

  /** Earlier versions of PGo call the variable for an expression argument `nameLocal`, and so do their properties. */
  #addArgumentAliases(): void {
    for (const { name } of this.#program.processes.flatMap(({ code }) => code.parameters)) {
      const alias = `${name.text}Local`;
      const isFree = this.#names.claim({ ...name, text: alias }).text === alias;
      if (isFree) this.#define(alias, this.#nodes.apply(name.text));
    }
  }

  #action(key: Step | Code): Expression {
    return this.#actions.get(key) as Expression;
  }

  #addActions(code: Code, ids: Selection | undefined): void {
    const parameters = ids?.isChoice === true ? ['self'] : [];
    const add = (key: Step | Code, nodes: Nodes, name: string, body: Expression): void => {
      this.#definitions.push(nodes.definition(name, parameters, body));
      this.#actions.set(key, nodes.apply(name, ...parameters.map((parameter) => nodes.apply(parameter))));
    };
    for (const step of code.steps) {
      const label = step.label.name;
      const nodes = new Nodes(label.span);
      const { text } = this.#names.claim(label);
      const body = withSelf(ids, actionOf(this.#layout, code, step));
      // A trace names the innermost definition, so it shows the label even if the action needed another name.
      const call = nodes.apply(label.text, ...parameters.map((parameter) => nodes.apply(parameter)));
      const isVariable = this.#layout.variables.some(({ name }) => name.text === label.text);
      add(
        step,
        nodes,
        text,
        text === label.text || isVariable ? body : nodes.let([nodes.definition(label.text, parameters, body)], call),
      );
    }
    const nodes = new Nodes(code.name.span);
    const any = nodes.or(code.steps.map((step) => this.#action(step)));
    // The body of an algorithm without processes has no action of its own, and its name is often that of a definition.
    if (ids === undefined && !this.#program.procedures.includes(code)) this.#actions.set(code, any);
    else add(code, nodes, code.name.text, any);
  }

  /** `formula` for some or for all of the processes. */
  #quantified(form: '\\A' | '\\E', ids: Selection | undefined, formula: Expression): Expression {
    return ids?.isChoice === true ? this.#nodes.binder(form, 'self', ids.value, formula) : withSelf(ids, formula);
  }

  #pcOf(nodes: Nodes): Expression {
    return nodes.index(nodes.apply('pc'), this.#layout.hasIds ? [nodes.apply('self')] : []);
  }

  /** A label with `-` is exempt from the fairness of its process, and a label with `+` is strongly fair. */
  #fairnessOf({ code: own, ids, fairness }: Process): Expression[] {
    const nodes = new Nodes(own.name.span);
    if (fairness === 'unfair') return [];
    const conditions = [...reachableFrom(own)].flatMap((code) => {
      const marked = (modifier: string): Step[] => code.steps.filter(({ label }) => label.modifier === modifier);
      const exempt = marked('-').map(({ location }) => nodes.string(location));
      const isNotExempt =
        this.#layout.pc === undefined
          ? nodes.apply('FALSE')
          : nodes.apply('\\notin', this.#pcOf(nodes), nodes.list('set', exempt));
      const action = exempt.length === 0 ? this.#action(code) : nodes.and([isNotExempt, this.#action(code)]);
      if (fairness === 'strong') return [nodes.onVars('SF', action)];
      return [nodes.onVars('WF', action), ...marked('+').map((step) => nodes.onVars('SF', this.#action(step)))];
    });
    return [this.#quantified('\\A', ids, nodes.and(conditions))];
  }

  #addSpec(): void {
    const nodes = this.#nodes;
    const { procedures, processes, environment, isFair, isModular, allowsTermination } = this.#program;
    const inGroup = ({ name }: EnvironmentAction): Expression => nodes.apply(name.text, nodes.apply('$group'));
    const steps = [
      ...processes.map(({ code, ids }) => this.#quantified('\\E', ids, this.#action(code))),
      ...procedures.map((code) => this.#quantified('\\E', this.#everyone, this.#action(code))),
      ...environment.map((action) => nodes.binder('\\E', '$group', action.groups, inGroup(action))),
    ];
    const canEnd = this.#layout.pc !== undefined;
    const isDone = this.#quantified(
      '\\A',
      this.#everyone,
      nodes.apply('=', this.#pcOf(nodes), nodes.string(reservedLabels.done)),
    );
    const stutter = nodes.and([isDone, nodes.apply('UNCHANGED', nodes.apply('vars'))]);
    // The standard translator leaves these two names to the spec if a process loops forever.
    const defines = (name: string): boolean =>
      canEnd && !this.#outerNames.has(name) && (isModular || !processes.some(({ isLoop }) => isLoop));
    if (defines('Terminating')) this.#define('Terminating', stutter);
    if (canEnd && allowsTermination) steps.push(defines('Terminating') ? nodes.apply('Terminating') : stutter);
    this.#define('Next', nodes.or(steps));
    const next = nodes.apply('Next');
    const fairness = [
      ...(isFair ? [nodes.onVars('WF', next)] : []),
      ...processes.flatMap((process) => this.#fairnessOf(process)),
      ...environment
        .filter((action) => action.isFair)
        .map((action) => nodes.binder('\\A', '$group', action.groups, nodes.onVars('SF', inGroup(action)))),
    ];
    this.#define(
      'Spec',
      nodes.and([nodes.apply('Init'), nodes.apply('[]', nodes.onVars('square', next)), ...fairness]),
    );
    if (defines('Termination')) this.#define('Termination', nodes.apply('<>', isDone));
  }
}

/** `outerNames` are the names that the module and the `define` block declare. */
export const translate = (program: Program, outerNames: ReadonlySet<string>, renaming: Renaming): Unit[] =>
  new Translator(program, outerNames, renaming).units();
