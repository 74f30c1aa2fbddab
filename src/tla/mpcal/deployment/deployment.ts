/** A spec with its deployment (docs/pluscal.md), checked as far as is possible without a cluster. */
import { dirname, resolve } from 'node:path';
import { parseYaml } from '../../../platform/text/yaml.js';
import { withinStack } from '../../model/spec.js';
import { TlaError } from '../../syntax/source.js';
import { variableResources } from '../program/instances.js';
import { kindNamed } from '../resources/kinds.js';
import type { ResourceKind, Use } from '../shared/resource.js';
import { explained } from './ambiguities.js';
import { type Assignment, assignmentsOf, defaultAssignments, deployedInstances } from './assignments.js';
import { Entry } from './entry.js';
import { linkSpec } from './linked-spec.js';
import { LoweredSpec } from './lowered-spec.js';

/** The parameters that share one resource on each node. */
export interface ResourceGroup {
  readonly name: string;
  readonly kind: ResourceKind;
  readonly uses: Use[];
  /** The first of its entries in `resources`. */
  readonly entry: Entry;
  readonly options: Map<string, Entry>;
}

export interface Deployment {
  /** The name of the module. */
  readonly name: string;
  /** The whole cluster configuration. */
  readonly file: Entry;
  readonly section: Entry;
  readonly lowered: LoweredSpec;
  /** Every `ref` parameter of the instances that run on nodes. */
  readonly uses: readonly Use[];
  readonly groups: readonly ResourceGroup[];
  /** The parameters whose resource is `persistent`. A node with any needs a data directory. */
  readonly persistent: readonly string[];
}

const sectionKeys = [
  'constants',
  'processes',
  'resources',
  'clients',
  'either',
  'semantics',
  'host',
  'invariants',
  'accept',
  'simulation',
];

const simulationKeys = ['nodes', 'constants', 'requests', 'tolerates', 'eventually', 'exceptions'];

const addOptions = ({ options, kind, name }: ResourceGroup, entry: Entry): void => {
  for (const [key, option] of entry.isMap ? entry.entries(['resource', ...kind.options]) : []) {
    const other = options.get(key);
    if (other !== undefined && JSON.stringify(other.value) !== JSON.stringify(option.value))
      option.refuse(`${other.place} gives the same resource, ${name}, another ${key}; make them equal`);
    if (key !== 'resource') options.set(key, option);
  }
};

const groupsOf = async (assignments: readonly Assignment[], uses: readonly Use[]): Promise<ResourceGroup[]> => {
  const groups: ResourceGroup[] = [];
  for (const use of uses) {
    const entry = assignments[use.id]?.entry as Entry;
    if (variableResources.includes(use.resource)) {
      if (entry.isMap) entry.entries(['resource']);
      continue;
    }
    const kind = await kindNamed(use.resource, entry);
    let group = groups.find((one) => one.kind === kind && (kind.isPerNode || one.uses[0]?.variable === use.variable));
    if (group === undefined) {
      const plain = kind.isPerNode ? (kind.names[0] as string) : use.variable;
      const name = groups.some((other) => other.name === plain) ? `${plain} (${use.parameter})` : plain;
      group = { name, kind, uses: [], entry, options: new Map() };
      groups.push(group);
    }
    group.uses.push(use);
    addOptions(group, entry);
  }
  return groups;
};

const deploymentIn = async (file: Entry): Promise<Deployment> => {
  const section = file.at('deployment');
  if (!section.isGiven)
    file
      .at('system')
      .refuse('a .tla file needs a "deployment" section with its processes and resources; see docs/pluscal.md');
  section.entries(sectionKeys);
  section.at('simulation').entries(simulationKeys);
  const { value: semantics = 1 } = section.at('semantics');
  if (semantics !== 1 && semantics !== 2)
    return section.at('semantics').refuse(`found ${JSON.stringify(semantics)}; expected 1 or 2`);
  const specPath = resolve(dirname(file.file), file.at('system').text());
  const spec = withinStack(() =>
    linkSpec(specPath, section.at('constants'), section.at('simulation').at('constants'), semantics),
  );
  const deployed = deployedInstances(spec.algorithm, section.at('processes'));
  const assignments = assignmentsOf(spec.algorithm, deployed, section.at('resources'));
  const lowered = withinStack(() => new LoweredSpec(spec, deployed, assignments));
  const { uses } = lowered;
  const persistent = [...new Set(assignments.filter((one) => one.isPersistent).map((one) => one.parameter.name.text))];
  return { name: spec.name, file, section, lowered, uses, groups: await groupsOf(assignments, uses), persistent };
};

/** Loads the cluster configuration at `path`, whose contents are `text`. Throws a `TlaError` or a `TextError`. */
export const loadDeployment = async (path: string, text: string): Promise<Deployment> => {
  const file = new Entry(path, parseYaml(text));
  return deploymentIn(file).catch((error: unknown) => {
    throw error instanceof TlaError ? explained(error, file) : error;
  });
};

/** Lowers every instance of the spec at `path`, for generating code without a deployment. Throws a `TlaError`. */
export const lowerWithoutDeployment = (path: string): LoweredSpec =>
  withinStack(() => {
    const nothing = new Entry(path, parseYaml(''));
    const spec = linkSpec(path, nothing, nothing);
    return new LoweredSpec(spec, spec.algorithm.instances, defaultAssignments(spec.algorithm));
  });
