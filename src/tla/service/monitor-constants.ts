/** Checks the constants that a monitor's link supplies against the assumptions under which its module is proved. */
import type { MonitorConstants } from '../../refinement/cluster/proved-module.js';
import { Sequence } from '../../refinement/monitor/sequence.js';
import { Table } from '../../refinement/monitor/table.js';
import type { Violation } from '../../spec/check.js';
import { loadSpec } from '../model/spec.js';
import { constantAs } from '../model/temporal.js';
import { termsUsedBy } from '../modules/dependencies.js';
import { ModuleFiles, readSource } from '../modules/files.js';
import { LinkedModules } from '../modules/link.js';
import type { Term } from '../modules/terms.js';
import { placeOf, TlaError } from '../syntax/source.js';
import { Atoms } from '../values/atoms.js';
import { asBoolean } from '../values/expect.js';
import { overridesOf } from './loaded-module.js';

type Values = Readonly<Record<string, unknown>>;

interface Quorums {
  within(test: (member: unknown) => boolean): boolean;
}

/** The assumptions usually compare every pair of quorums. */
const membersMax = 9;

const evidenceLengthMax = 400;

const isQuorums = (value: unknown): value is Quorums => typeof (value as Partial<Quorums>)?.within === 'function';

/** The value with `Set`s for its tables, or `undefined` if it has a function, which cannot be listed. */
const listed = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return typeof value === 'function' ? undefined : value;
  if (value instanceof Sequence) return listed(value.toRow());
  if (value instanceof Table) {
    const elements = value.toJSON().map(listed);
    return elements.includes(undefined) ? undefined : new Set(elements);
  }
  const entries = Object.entries(value).map(
    ([field, part]) => [listed(Table.argumentOf(field)), listed(part)] as const,
  );
  return entries.some(([, part]) => part === undefined) ? undefined : new Map(entries);
};

/** The members about which `within` asks. It may stop early, so it is asked with both answers. */
const membersOf = (quorums: Quorums): readonly unknown[] => {
  const members = new Set<unknown>();
  for (const answer of [false, true]) quorums.within((member) => members.add(member) && answer);
  return [...members];
};

/** The sets that include a quorum, or only the smallest of them. */
const quorumsOf = (quorums: Quorums, onlySmallest: boolean): ReadonlySet<ReadonlySet<unknown>> | undefined => {
  const members = membersOf(quorums);
  if (members.length > membersMax) return undefined;
  const includes = (some: readonly unknown[]): boolean => quorums.within((member) => some.includes(member));
  const isSmallest = (some: readonly unknown[]): boolean => some.every((_, i) => !includes(some.toSpliced(i, 1)));
  const subsets = members.reduce<unknown[][]>((all, member) => all.flatMap((some) => [some, [...some, member]]), [[]]);
  const chosen = subsets.filter((some) => includes(some) && (!onlySmallest || isSmallest(some)));
  return new Set(chosen.map((some) => new Set(some.map(listed))));
};

/** The constants that have a finite value. A test for `Nodes` that refuses an unknown name counts as a list. */
const valuesOf = (names: readonly string[], { constants, nodes }: MonitorConstants, onlySmallest: boolean): Values => {
  const given = names.map((name) => [name, Reflect.get(constants, name) as unknown] as const);
  const candidates = [...nodes, ...given.flatMap(([, value]) => (isQuorums(value) ? membersOf(value) : []))];
  const valueFor = (name: string, value: unknown): unknown => {
    if (isQuorums(value)) return quorumsOf(value, onlySmallest);
    if (name !== 'Nodes' || typeof value !== 'function') return listed(value);
    const isList = nodes.every((node) => typeof node === 'string') && !value('no such node');
    return isList ? new Set(candidates.filter((node) => value(node))) : undefined;
  };
  const values = given.map(([name, value]) => [name, valueFor(name, value)]);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
};

const conjunctsOf = (term: Term): readonly Term[] => (term.kind === 'and' ? term.args.flatMap(conjunctsOf) : [term]);

const constantNamesOf = (path: string, libraries: readonly string[]): readonly string[] => {
  const { scope } = new LinkedModules(new ModuleFiles(readSource(path), libraries), new Atoms());
  return [...scope.names].flatMap(([name, meaning]) =>
    meaning.kind === 'operator' && meaning.operator.declares === 'constant' ? [name] : [],
  );
};

/** The first conjunct of an assumption that uses only `values`, and is false. */
const falseConjunct = (
  path: string,
  libraries: readonly string[],
  names: readonly string[],
  values: Values,
): Term | undefined => {
  const unknown = names.filter((name) => !Object.hasOwn(values, name));
  const all = { ...Object.fromEntries(unknown.map((name) => [name, name])), ...values };
  const spec = loadSpec(path, { configText: '', libraries, isLenient: true }, overridesOf(all));
  const isUnknown = (term: Term): boolean => term.kind === 'call' && unknown.includes(term.operator.name);
  return spec.modules.assumptions.flatMap(conjunctsOf).find((term) => {
    if ([...termsUsedBy([term])].some(isUnknown)) return false;
    try {
      return !constantAs(spec, term, asBoolean);
    } catch (error) {
      // The prover accepts assumptions that cannot be evaluated, such as those about all integers.
      if (error instanceof TlaError) return false;
      throw error;
    }
  });
};

/** The check for the module at `path`. It reads the file at its first call, and remembers its verdicts. */
export const constantsCheckOf = (
  path: string,
  libraries: readonly string[],
): ((given: MonitorConstants) => Violation | undefined) => {
  const verdicts = new Map<string, Violation | undefined>();
  let names: readonly string[] | undefined;
  return (given) => {
    names ??= constantNamesOf(path, libraries);
    const values = valuesOf(names, given, true);
    if (Object.keys(values).length === 0) return undefined;
    const key = JSON.stringify(values, (_, part) => (part instanceof Set || part instanceof Map ? [...part] : part));
    if (verdicts.has(key)) return verdicts.get(key);
    // A monitor cannot tell the smallest quorums from all of their supersets, so either may satisfy the assumptions.
    const term = falseConjunct(path, libraries, names, values);
    const isFalse = term !== undefined && falseConjunct(path, libraries, names, valuesOf(names, given, false));
    const violation = isFalse
      ? {
          code: 'MONITOR_ASSUMPTION',
          rule: "the constants of the monitor's link satisfy the assumptions of its module",
          evidence: {
            assumption: term.span.source.text.slice(term.span.start, term.span.end),
            at: placeOf(term.span),
            constants: key.slice(0, evidenceLengthMax),
          },
        }
      : undefined;
    verdicts.set(key, violation);
    return violation;
  };
};
