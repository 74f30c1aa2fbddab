/** Replaces mapping macros by the weaker ones that resources on nodes really offer (docs/pluscal.md). */
import { Cursor } from '../../syntax/cursor.js';
import { ExpressionParser } from '../../syntax/expressions.js';
import { tokenize } from '../../syntax/lexer.js';
import { Source, TlaError } from '../../syntax/source.js';
import type { Expression, Name } from '../../syntax/tree.js';
import type { RoutineParameter } from '../syntax/tree.js';
import { Nodes } from '../translation/nodes.js';
import { type Delivery, Links } from './in-flight.js';
import type { Binding, EnvironmentAction, Instruction, Mapping, Variable } from './program.js';

/** What a resource offers in place of a macro. It is plain data, so that it can go to a worker thread. */
export type WeakerMacro =
  /** Messages spend time in flight. */
  | { readonly kind: 'links'; readonly delivery: Delivery }
  /** A read may yield any smaller natural number. */
  | { readonly kind: 'lagging' }
  /** A read may also yield any element of the TLA+ set `among`. By default that is the variable's initial value. */
  | { readonly kind: 'arbitrary'; readonly among: string | undefined };

export interface Weakening {
  readonly instance: string;
  readonly parameter: string;
  readonly macro: WeakerMacro;
}

/** The changes to the algorithm of one module. */
export interface Weakenings {
  readonly module: string;
  readonly parameters: readonly Weakening[];
  /** The most messages in flight from one process to one mailbox. */
  readonly inFlightMax: number;
}

const yieldAny = (set: Expression): Instruction => {
  const { span } = set;
  const body = [{ kind: 'yield', value: new Nodes(span).apply('#any'), span } as const];
  return { kind: 'with', name: '#any', isChoice: true, value: set, body, span };
};

const lagging = (instructions: readonly Instruction[]): Instruction[] =>
  instructions.map((instruction) => {
    const { span } = instruction;
    if (instruction.kind === 'yield')
      return yieldAny(new Nodes(span).apply('Naturals!..', { kind: 'number', value: 0, span }, instruction.value));
    if (instruction.kind === 'if')
      return { ...instruction, yes: lagging(instruction.yes), no: lagging(instruction.no) };
    if (instruction.kind === 'either') return { ...instruction, branches: instruction.branches.map(lagging) };
    return instruction.kind === 'with' ? { ...instruction, body: lagging(instruction.body) } : instruction;
  });

const parsed = (text: string): Expression => {
  const source = new Source('the deployment section', text);
  return new ExpressionParser(new Cursor(tokenize({ source, start: 0, end: text.length }).tokens)).expression();
};

const identityMapping = ({ name, indexCount }: RoutineParameter): Mapping => {
  const { span } = name;
  const yielding = (text: string): Instruction[] => [{ kind: 'yield', value: new Nodes(span).apply(text), span }];
  return { name, indexCount, read: yielding('$variable'), write: yielding('$value') };
};

export class Weakener {
  readonly #weakenings: Weakenings;
  readonly #globals: Map<string, Binding>;
  readonly #claim: (name: Name) => Name;
  /** The links of each pair of a variable and a macro. */
  readonly #links = new Map<string, { readonly links: Links; readonly delivery: Delivery }>();
  readonly #used = new Set<Weakening>();

  /** It adds the variables for messages in flight to `globals`. `claim` makes a name unique. */
  constructor(weakenings: Weakenings, globals: Map<string, Binding>, claim: (name: Name) => Name) {
    this.#weakenings = weakenings;
    this.#globals = globals;
    this.#claim = claim;
  }

  /** The binding of a parameter of an instance, with its weaker macro if it has one. */
  bindingFor(instance: Name, parameter: RoutineParameter, binding: Binding): Binding {
    const weakening = this.#weakenings.parameters.find(
      (candidate) => candidate.instance === instance.text && candidate.parameter === parameter.name.text,
    );
    if (weakening === undefined) return binding;
    this.#used.add(weakening);
    const { macro } = weakening;
    const { variable, mapping = identityMapping(parameter) } = binding;
    if (macro.kind === 'links') return { variable, mapping, send: this.#send(variable, mapping, macro.delivery) };
    // The new name keeps procedures apart that get the same variable with and without the weaker macro.
    const name = { ...mapping.name };
    if (macro.kind === 'lagging') return { variable, mapping: { ...mapping, name, read: lagging(mapping.read) } };
    const among = macro.among === undefined ? variable.initial?.value : parsed(macro.among);
    if (among === undefined) throw new TlaError(variable.name.span, `${variable.name.text} needs an initial value`);
    const read = [{ kind: 'either', branches: [mapping.read, [yieldAny(among)]], span: name.span } as const];
    return { variable, mapping: { ...mapping, name, read } };
  }

  /** The steps of the network. Throws a `TlaError` if the algorithm lacks a parameter that was to be weakened. */
  actions(algorithm: Name): EnvironmentAction[] {
    const missing = this.#weakenings.parameters.find((weakening) => !this.#used.has(weakening));
    if (missing !== undefined)
      throw new TlaError(
        algorithm.span,
        `the deployment is for another version of this spec, in which ${missing.instance} has the parameter ${missing.parameter}; explore the file that it names`,
      );
    return [...this.#links.values()].flatMap(({ links, delivery }) =>
      links.actions(delivery, this.#globals, this.#claim),
    );
  }

  #send(variable: Variable, mapping: Mapping, delivery: Delivery): readonly Instruction[] {
    const key = `${variable.name.text} via ${mapping.name.text}`;
    let links = this.#links.get(key)?.links;
    if (links === undefined) {
      const name = this.#claim({ ...variable.name, text: `${variable.name.text}InFlight` });
      links = new Links(name, { variable, mapping }, this.#globals);
      this.#globals.set(name.text, { variable: links.variable, mapping: undefined });
      this.#links.set(key, { links, delivery });
    }
    return links.send(this.#weakenings.inFlightMax);
  }
}
