/** The cluster that the command `cluster N name=value ...` describes. */
import type { ClusterDescription } from '../../refinement/definition.js';
import { choicesOf, type ParameterTable } from '../../spec/constants.js';
import { endPoint } from '../../spec/endpoint.js';
import { ScenarioFault } from './script.js';

/** Administrators and libraries are names here, which have no addresses yet. */
export interface ScenarioCluster extends Omit<ClusterDescription, 'administrators'> {
  readonly administrators: readonly string[] | undefined;
  readonly libraries: readonly string[];
}

const parameterValue = (table: ParameterTable, name: string, value: string): number => {
  const choices = table[name] && choicesOf(table[name]);
  if (choices === undefined || !Number.isNaN(Number(value))) return Number(value);
  if (choices.includes(value)) return choices.indexOf(value);
  throw new ScenarioFault(`${name} must be one of ${choices.join(', ')}, but is ${value}`);
};

/** Throws a `ScenarioFault`. The system checks the parameters, roles and groups afterwards. */
export const scenarioCluster = (
  count: number,
  { application, administrators, ...settings }: Readonly<Record<string, string>>,
  table: ParameterTable,
): ScenarioCluster => {
  const ids = Array.from({ length: count }, (_, i) => String.fromCharCode('a'.charCodeAt(0) + i));
  const parameters: Record<string, number> = {};
  const lists = new Map<string, readonly string[]>();
  for (const [name, value] of Object.entries(settings)) {
    const isList = /^(joined|libraries|(group|role)\..+)$/.test(name) && !Object.hasOwn(table, name);
    if (isList) lists.set(name, value.split(','));
    else parameters[name] = parameterValue(table, name, value);
  }
  for (const [name, listed] of lists)
    for (const id of listed) {
      if (name === 'libraries' && (ids.includes(id) || !/^\w+$/.test(id)))
        throw new ScenarioFault(`a library cannot be called "${id}": choose a word that names no node`);
      if (name !== 'libraries' && !ids.includes(id)) throw new ScenarioFault(`${name}: there is no node "${id}"`);
    }
  const listing = (id: string, prefix: string): readonly string[] =>
    [...lists].flatMap(([name, listed]) =>
      name.startsWith(prefix) && listed.includes(id) ? name.slice(prefix.length) : [],
    );
  const nodes = ids.map((id, i) => {
    const [group, second] = listing(id, 'group.');
    if (second !== undefined) throw new ScenarioFault(`${id} is in the groups ${group} and ${second}: choose one`);
    const roles = listing(id, 'role.');
    return {
      id,
      address: endPoint(`10.0.0.${i + 1}:7000`),
      ...(lists.get('joined')?.includes(id) === true && { joined: true }),
      ...(roles.length > 0 && { roles }),
      ...(group !== undefined && { group }),
    };
  });
  const libraries = [...new Set(lists.get('libraries'))];
  return { nodes, application, parameters, administrators: administrators?.split(','), libraries };
};
