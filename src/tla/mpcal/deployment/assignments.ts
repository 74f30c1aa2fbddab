/** Reads which instances run on nodes, and which resource stands behind each of their `ref` parameters. */
import { mappedPosition, named } from '../../pluscal/checks/arguments.js';
import type { CheckedAlgorithm } from '../../pluscal/checks/check.js';
import type { ArchetypeInstance, MappingMacro, RoutineParameter, Statement } from '../../pluscal/syntax/tree.js';
import { TlaError } from '../../syntax/source.js';
import { variableResources } from '../program/instances.js';
import { type Entry, expectedAmong } from './entry.js';

/** The resource of one parameter. `entry` holds its options, and is absent if there is no deployment section. */
export interface Assignment {
  readonly instance: ArchetypeInstance;
  readonly parameter: RoutineParameter;
  readonly position: number;
  readonly resource: string;
  readonly entry: Entry | undefined;
  readonly isMapped: boolean;
  readonly isPersistent?: boolean;
}

const parametersOf = (
  algorithm: CheckedAlgorithm,
  instance: ArchetypeInstance,
): Omit<Assignment, 'resource' | 'entry'>[] =>
  named(algorithm.archetypes, instance.archetype, 'archetype').parameters.flatMap((parameter, position) => {
    const isMapped = instance.mappings.some((clause) => mappedPosition(instance, clause) === position);
    return parameter.isRef ? [{ instance, parameter, position, isMapped }] : [];
  });

/** The keys that can name a parameter, the most specific first. */
const keysOf = ({ instance, parameter }: Pick<Assignment, 'instance' | 'parameter'>): string[] => [
  `${instance.name.text}.${parameter.name.text}`,
  `${instance.archetype.text}.${parameter.name.text}`,
  parameter.name.text,
];

/** The instances that run on nodes. Throws a `TlaError`. */
export const deployedInstances = (
  { instances, processes }: CheckedAlgorithm,
  placements: Entry,
): ArchetypeInstance[] => {
  placements.entries([...instances, ...processes].map(({ name }) => name.text));
  for (const { name } of processes) {
    const entry = placements.at(name.text);
    if (entry.isGiven && entry.value !== 'model')
      entry.refuse(
        'a plain process exists only in the model; make it an instance of an archetype, or remove this line',
      );
  }
  const deployed = instances.filter(({ name }) => {
    const entry = placements.at(name.text);
    if (entry.isGiven) return entry.value !== 'model';
    throw new TlaError(
      name.span,
      `the process ${name.text} has no node; add "${name.text}: NODE" or "${name.text}: model" to deployment.processes in ${entry.file}`,
    );
  });
  return deployed.length > 0 ? deployed : placements.refuse('no process runs on a node; give at least one a node');
};

/** Throws a `TlaError` for a parameter without a resource, or a resource without a parameter. */
export const assignmentsOf = (
  algorithm: CheckedAlgorithm,
  deployed: readonly ArchetypeInstance[],
  resources: Entry,
): Assignment[] => {
  const known = [
    ...new Set(algorithm.instances.flatMap((instance) => parametersOf(algorithm, instance).flatMap(keysOf))),
  ];
  const entries = new Map<string, Entry>();
  for (const [keys, entry] of resources.entries())
    for (const key of keys.split(',').map((part) => part.trim())) {
      const plain = known.filter((name) => name.includes('.') === key.includes('.'));
      if (!known.includes(key)) entry.refuse(`no archetype has a ref parameter "${key}"; ${expectedAmong(key, plain)}`);
      if (entries.has(key)) entry.refuse(`"${key}" is listed twice; remove one`);
      entries.set(key, entry);
    }
  return deployed
    .flatMap((instance) => parametersOf(algorithm, instance))
    .map((found) => {
      const entry = keysOf(found).flatMap((key) => entries.get(key) ?? [])[0];
      if (entry !== undefined) {
        const name = (entry.isMap ? entry.at('resource') : entry).text();
        // A durable node keeps all of its state, so a persistent variable needs no code of its own.
        const isPersistent = name === 'persistent';
        return { ...found, entry, resource: isPersistent ? 'variable' : name, isPersistent };
      }
      const { text, span } = found.parameter.name;
      throw new TlaError(
        span,
        `the parameter ${text} of ${found.instance.archetype.text} has no resource; add a line such as "${text}: variable" to deployment.resources in ${resources.file}`,
      );
    });
};

/** For code that is generated without a deployment section: mapped parameters are resources, and others variables. */
export const defaultAssignments = (algorithm: CheckedAlgorithm): Assignment[] =>
  algorithm.instances
    .flatMap((instance) => parametersOf(algorithm, instance))
    .map((found) => ({ ...found, entry: undefined, resource: found.isMapped ? 'resource' : 'variable' }));

/** Gives each unmapped parameter with a resource an identity macro, so that its reads become statements. */
export const withIdentityMacros = (
  algorithm: CheckedAlgorithm,
  assignments: readonly Assignment[],
): CheckedAlgorithm => {
  const { span } = algorithm.name;
  const name = { text: '(none)', span };
  const yielding = (text: string): Statement[] => [
    { kind: 'yield', value: { kind: 'apply', name: text, args: [], span }, label: undefined, span },
  ];
  const identity: MappingMacro = { name, read: yielding('$variable'), write: yielding('$value') };
  const instances = algorithm.instances.map((instance) => {
    const added = assignments
      .filter((one) => one.instance === instance && !one.isMapped && !variableResources.includes(one.resource))
      .map(({ position, parameter }) => ({
        target: position + 1,
        indexCount: parameter.indexCount,
        macro: name,
        span,
      }));
    return { ...instance, mappings: [...instance.mappings, ...added] };
  });
  return { ...algorithm, mappingMacros: [...algorithm.mappingMacros, identity], instances };
};
