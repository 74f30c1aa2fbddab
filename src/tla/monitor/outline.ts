/** Describes a local module's constants, channels and variables for `linkOf`. The generated actions do not use this. */
import type {
  ChannelOutline,
  ConstantUse,
  Literal,
  Outline,
  Placeholder,
  Shape,
} from '../../refinement/monitor/outline.js';
import { argOf, type Term } from '../modules/terms.js';
import { defaultsOf } from './constant-defaults.js';
import { declarationOf, unlessRefused } from './declarations.js';
import type { Step } from './effects.js';
import type { LocalModule } from './local-module.js';
import { constantOf, fieldsOf, isLocal, nativeOf, opened, partsOf, textOf, variableOf } from './shapes.js';

const unknown: Shape = { kind: 'unknown' };

const literalOf = (written: Term): Literal | undefined => {
  const term = opened(written);
  if (term.kind === 'value') return typeof term.value === 'object' ? textOf(term) : (term.value as Literal);
  const negated = nativeOf(term) === '-.' ? literalOf(argOf(term, 0)) : undefined;
  return typeof negated === 'number' ? -negated : undefined;
};

const unitedSets = (written: Term): readonly Term[] => {
  const term = opened(written);
  return nativeOf(term) === '\\cup' ? term.args.flatMap(unitedSets) : [term];
};

const isConstant = (term: Term): boolean => opened(term).kind === 'call' && constantOf(term) !== undefined;

/** The only constant among the listed elements of a union, or else the only element that it adds to other sets. */
const placeholderIn = (elements: readonly Term[], hasOtherSets: boolean): Term | undefined => {
  const constants = elements.filter(isConstant);
  if (constants.length === 1 && (hasOtherSets || elements.length > 1)) return constants[0];
  const [only, other] = elements;
  return hasOtherSets && only && !other && literalOf(only) !== undefined ? only : undefined;
};

const either = (shapes: readonly Shape[]): Shape => {
  if (new Set(shapes.map((shape) => JSON.stringify(shape))).size === 1) return shapes[0] as Shape;
  if (shapes.length === 0 || !shapes.every((shape) => shape.kind === 'record')) return unknown;
  const forms = new Map(shapes.flatMap((shape) => shape.forms).map((form) => [JSON.stringify(form), form]));
  return { kind: 'record', forms: [...forms.values()] };
};

/** Reads shapes, and notes the constants that they mention. */
class Shapes {
  readonly placeholders = new Set<string>();
  readonly constantSets = new Set<string>();
  /** The shapes of the channels so far. A type such as `SUBSET votes` refers to them. */
  readonly channels = new Map<string, Shape>();
  readonly #module: LocalModule;
  readonly #followed = new Set<string>();

  constructor(module: LocalModule) {
    this.#module = module;
  }

  /** The shape of the elements of a set. */
  of(set: Term): Shape {
    const parts = unitedSets(set);
    const others = parts.filter(({ kind }) => kind !== 'set').map((part) => this.#ofPart(part));
    const elements = parts.flatMap(({ kind, args }) => (kind === 'set' ? args : []));
    const extra = placeholderIn(elements, others.length > 0);
    const values = elements.filter((element) => element !== extra).map(literalOf);
    const listed: Shape = values.every((value) => value !== undefined) ? { kind: 'literals', values } : unknown;
    const of = either(values.length === 0 ? others : [...others, listed]);
    return extra === undefined ? of : { kind: 'nullable', of, placeholder: this.#placeholder(extra) };
  }

  #placeholder(term: Term): Placeholder {
    const constant = constantOf(term);
    if (constant === undefined) return { literal: literalOf(term) as Literal };
    this.placeholders.add(constant);
    return { constant };
  }

  /** A set has the shape of its declared superset. Two assumptions may refer to each other. */
  #ofConstant(name: string): Shape {
    const isFollowed = this.#followed.has(name);
    const declared = isFollowed ? undefined : unlessRefused(() => declarationOf(this.#module, name), undefined);
    this.constantSets.add(name);
    if (declared?.isSubset !== true) return { kind: 'opaque' };
    this.#followed.add(name);
    const shape = unlessRefused(() => this.of(declared.set), unknown);
    this.#followed.delete(name);
    return shape;
  }

  #ofPart(term: Term): Shape {
    const native = nativeOf(term) ?? '';
    const inArg = (i: number): Shape => this.of(argOf(term, i));
    if (isConstant(term)) return this.#ofConstant(constantOf(term) as string);
    if (['Nat', 'Int', '..'].includes(native)) return { kind: 'integer' };
    if (native === '\\' || native === '\\cap') return inArg(0);
    if (native === 'SUBSET') return { kind: 'set', of: inArg(0) };
    if (native === 'Seq') return { kind: 'sequence', of: inArg(0) };
    if (term.kind === 'product') return { kind: 'tuple', parts: term.args.map((_, i) => inArg(i)) };
    if (term.kind === 'functionSet') return { kind: 'function', from: inArg(0), to: inArg(1) };
    if (term.kind !== 'recordSet') return this.channels.get(variableOf(term) ?? '') ?? unknown;
    return { kind: 'record', forms: [Object.fromEntries(fieldsOf(term).map(([name, set]) => [name, this.of(set)]))] };
  }
}

const senderFieldsOf = ({ guards, node, parameters }: Step): readonly string[] =>
  guards
    .flatMap((guard) => partsOf('and', guard))
    .filter((term) => nativeOf(term) === '=' && term.args.some((side) => isLocal(side, node)))
    .flatMap((term) => term.args.map(opened))
    .filter((side) => side.kind === 'index' && isLocal(argOf(side, 0), parameters[0]?.local))
    .flatMap((side) => textOf(argOf(side, 1)) ?? []);

/** `uses` has the constants that the generated code uses. */
export const outlineOf = (
  module: LocalModule,
  steps: readonly Step[],
  uses: ReadonlyMap<string, ConstantUse>,
): Outline => {
  const shapes = new Shapes(module);
  const channelOf = (name: string): ChannelOutline => {
    const senders = steps.filter(({ sends }) => sends === name);
    const element = either(senders.flatMap(({ parameters }) => parameters.map(({ domain }) => shapes.of(domain))));
    shapes.channels.set(name, element);
    return {
      element,
      senderFields: [...new Set(senders.flatMap(senderFieldsOf))],
      isOfEnvironment: senders.some(({ node }) => node === undefined),
      isRead: steps.some(({ reads }) => reads.includes(name)),
    };
  };
  const variableShape = (name: string): Shape => {
    const set = declarationOf(module, name)?.set;
    return set?.kind === 'functionSet' ? shapes.of(argOf(set, 1)) : unknown;
  };
  const channelNames = [...module.roles.keys()].filter((name) => module.roles.get(name) === 'channel');
  const channels = channelNames.map((name) => [name, channelOf(name)]);
  const variables = [...module.initial.keys()].map((name) => [name, unlessRefused(() => variableShape(name), unknown)]);
  const defaults = defaultsOf(module, uses, shapes);
  const constants = [...uses].map(([name, use]) => [name, { use, default: defaults.get(name) }]);
  return {
    constants: Object.fromEntries(constants),
    channels: Object.fromEntries(channels),
    variables: Object.fromEntries(variables),
  };
};
