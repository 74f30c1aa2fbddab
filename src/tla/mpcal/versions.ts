/**
 * The digests by which nodes recognize another version of their spec. Each label and definition has its own, so that a
 * refusal can name the line. They cover tokens, so comments and layout may change. Data directories store them, so
 * the way in which they are computed must not change.
 */
import { hash } from 'node:crypto';
import { basename } from 'node:path';
import { findAlgorithm } from '../pluscal/syntax/find.js';
import { labelsIn } from '../pluscal/syntax/tree.js';
import { type Token, tokenize } from '../syntax/lexer.js';
import { parseModule } from '../syntax/module.js';
import { positionOf, type Source, type Span } from '../syntax/source.js';
import type { Definition, Name } from '../syntax/tree.js';
import type { Deployment } from './deployment/deployment.js';

/** A part of the spec or of its deployment that all nodes must have alike. */
export interface SpecPart {
  readonly digest: string;
  /** `file:line`. */
  readonly place: string;
}

/** The text from `span` up to the next section. It matters if something that runs on nodes mentions `owner`. */
interface Section {
  readonly name: string;
  readonly owner: string;
  readonly span: Span;
}

/** The keys of the deployment section that decide what a node does. */
const decisiveKeys = ['constants', 'processes', 'resources', 'clients'];

/** The bootstrap messages hold a limited number of settings. */
const partsMax = 400;

/** What stands between the end of one declaration and the name of the next. */
const connectives = new Set(
  'fair + process ( archetype procedure macro mapping variable variables define { } ; ,'.split(' '),
);

const digestOf = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 16);

const sorted = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sorted);
  return Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, part]) => [key, sorted(part)]);
};

const tokensOf = (source: Source): readonly Token[] => tokenize({ source, start: 0, end: source.text.length }).tokens;

const wordsOf = (tokens: readonly Token[]): string[] => {
  const words = tokens
    .filter(({ kind }) => kind !== 'end')
    .map(({ kind, text }) => (kind === 'string' ? `"${text}"` : text));
  return words.slice(0, words.findLastIndex((word) => !connectives.has(word)) + 1);
};

const sectionOf = ({ text, span }: Name): Section => ({ name: text, owner: text, span });

const definedBy = (definition: Definition): Section[] =>
  definition.kind === 'recursive' ? [] : [sectionOf(definition.name)];

/** Cuts `tokens` at the start of each section. */
const cut = (tokens: readonly Token[], sections: readonly Section[]): (readonly [Section, string[]])[] =>
  sections
    .toSorted((a, b) => a.span.start - b.span.start)
    .map((section, i, all) => {
      const end = all[i + 1]?.span.start ?? Infinity;
      return [section, wordsOf(tokens.filter(({ start }) => start >= section.span.start && start < end))];
    });

const sectionsOf = ({ lowered: { spec } }: Deployment): (readonly [Section, string[]])[] => {
  const { variables, definitions, macros, mappingMacros, procedures, archetypes, processes, instances, name } =
    spec.algorithm;
  const module = parseModule(name.span.source);
  const outside = module.units.flatMap((unit) => {
    const [defined] = unit.kind === 'definition' ? definedBy(unit.definition) : [];
    return { name: '', owner: '', ...defined, span: unit.span };
  });
  const labels = [...procedures, ...archetypes].flatMap((routine) =>
    labelsIn(routine.body).map(({ name: label }) => ({
      name: `${routine.name.text}.${label.text}`,
      owner: routine.name.text,
      span: label.span,
    })),
  );
  const declared = [variables, macros, mappingMacros, procedures, archetypes, processes, instances].flat();
  const inside = [...declared.map((one) => sectionOf(one.name)), ...definitions.flatMap(definedBy), ...labels];
  const algorithm = tokenize(findAlgorithm(module)?.span as Span, { hasDollarNames: true }).tokens;
  return [...cut(tokensOf(name.span.source), outside), ...cut(algorithm, inside)];
};

const findParts = (deployment: Deployment): ReadonlyMap<string, SpecPart> => {
  const { section, lowered } = deployment;
  const parts = new Map<string, SpecPart>();
  const add = (name: string, contents: unknown, place: string): void => {
    const key = (parts.size < partsMax ? name : 'spec:rest').slice(0, 64);
    const earlier = parts.get(key);
    parts.set(key, { digest: digestOf([earlier?.digest, contents]), place: earlier?.place ?? place });
  };
  const decisive = decisiveKeys.map((key) => section.at(key));
  for (const [i, { value = null, place }] of decisive.entries())
    add(`deployment.${decisiveKeys[i]}`, sorted(value), place);
  const sections = sectionsOf(deployment);
  const named = JSON.stringify(
    decisive.map(({ value }) => (typeof value === 'object' ? Object.values(value ?? {}) : [])),
  );
  const mentioned = new Set([...lowered.instances.map(({ name }) => name), ...(named.match(/\w+/g) ?? [])]);
  for (const owner of mentioned)
    for (const [one, words] of sections) if (one.owner === owner) for (const word of words) mentioned.add(word);
  const { semantics, atoms } = lowered.spec;
  // The order of strings decides CHOOSE, and text that no node runs can change it.
  const order = atoms.texts.filter((text) => mentioned.has(text) || mentioned.has(`"${text}"`));
  if (semantics > 1)
    add('deployment.semantics (with the order of names)', [semantics, order], section.at('semantics').place);
  const root = lowered.program.name.span.source;
  for (const [{ name, owner, span }, words] of sections)
    if (mentioned.has(owner)) add(`spec:${name}`, words, `${root.path}:${positionOf(span).line}`);
  const sources = [...mentioned].flatMap((name) => {
    const meaning = lowered.spec.scope.lookUp(name);
    const operators = meaning?.kind === 'instance' ? [...meaning.names.values()] : meaning ? [meaning] : [];
    return operators.flatMap((one) => (one.kind === 'operator' ? [one.operator.span.source] : []));
  });
  for (const source of new Set(sources))
    if (source.path !== root.path && !source.isBuiltIn && source.path.endsWith('.tla'))
      add(`spec:${basename(source.path)}`, wordsOf(tokensOf(source)), `${source.path}:1`);
  return parts;
};

const known = new WeakMap<Deployment, ReadonlyMap<string, SpecPart>>();

/** The parts that the processes on nodes depend on, by a name that does not depend on their position. */
export const specPartsOf = (deployment: Deployment): ReadonlyMap<string, SpecPart> => {
  const parts = known.get(deployment) ?? findParts(deployment);
  known.set(deployment, parts);
  return parts;
};

let allowsEdits = false;

/**
 * Lets this process's node keep its data across edits of the spec. Only `ironkeel dev` calls it, because it stops all
 * nodes cleanly before an edit, and compares the variables and labels itself. `serve` refuses such a data directory.
 */
export const allowSpecEdits = (): void => {
  allowsEdits = true;
};

/** The digests that a node's peers and its data directory must have too. */
export const agreedDigestsOf = (deployment: Deployment): Readonly<Record<string, string>> =>
  Object.fromEntries(
    [...specPartsOf(deployment)]
      .filter(([name]) => !(allowsEdits && name.startsWith('spec:')))
      .map(([name, { digest }]) => [name, digest]),
  );
