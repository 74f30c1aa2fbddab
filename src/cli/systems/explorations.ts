/** The models that `ironkeel explore` knows: those of the systems, and classics. */
import type { ActionValue, ModelImport, StateModel } from '../../checks/explorer/index.js';
import { E } from '../../spec/prelude.js';
import type { System } from '../../system/define-system.js';
import { type ExplorationEntry, entry } from '../../system/exploration-entry.js';
import { importModule } from '../../system/modules.js';
import { exportOf, isSystem, loadSystem, moduleOf, systemNames } from './systems.js';

const others: Readonly<Record<string, ExplorationEntry>> = {
  birth: entry({
    size: { what: 'members of a cluster', min: 2, max: 5, default: 3 },
    bound: { what: 'losses of a memory', min: 0, max: 5, default: 2 },
    make: async (size, bound) => (await import('../../birth/checks/model.js')).birthModel(size, bound),
  }),
  'two-phase-commit': entry({
    size: { what: 'resource managers', min: 1, max: 12, default: 3 },
    bound: undefined,
    make: async (size) => (await import('../../checks/explorer/models/two-phase-commit.js')).twoPhaseCommit(size),
  }),
  paxos: entry({
    size: { what: 'acceptors', min: 1, max: 7, default: 3 },
    bound: { what: 'ballots', min: 1, max: 6, default: 2 },
    make: async (size, bound) => (await import('../../checks/explorer/models/paxos.js')).paxos(size, bound),
  }),
};

/** By the name on the command line. */
export const loadExplorations = async (): Promise<Readonly<Record<string, ExplorationEntry>>> => {
  const systems = await Promise.all(systemNames().map((name) => loadSystem(name)));
  return Object.assign({}, ...systems.map((system) => system?.explorations), others);
};

type Explored = System | ExplorationEntry | StateModel<never>;

const isExplored = (value: unknown): value is Explored =>
  isSystem(value) ||
  (typeof value === 'object' && value !== null && 'name' in value && 'init' in value && 'properties' in value) ||
  (typeof value === 'object' && value !== null && 'make' in value && 'size' in value);

const exploredIn = (module: string): Promise<Explored> =>
  exportOf(module, isExplored, 'model', 'export a model, or the system that has one');

/** The file and the export that are the model `name`; `undefined` unless a module exports it as it is. */
export const importOf = async (name: string): Promise<ModelImport | undefined> => {
  const module = Object.hasOwn(await loadExplorations(), name) ? undefined : moduleOf(name);
  if (module === undefined) return undefined;
  const [from = ''] = module.split('#');
  const [explored, exports] = [await exploredIn(module), await importModule(from)];
  if (!('properties' in explored) || E.isLeft(exports)) return undefined;
  const exported = Object.keys(exports.right).find((key) => exports.right[key] === explored);
  return exported === undefined ? undefined : { from, name: exported };
};

/** What a module has to explore: a system's model, one that takes numbers (`entry`), or one as it is. */
const explorationIn = async (module: string): Promise<ExplorationEntry | undefined> => {
  const explored = await exploredIn(module);
  if ('explorations' in explored) return explored.explorations[explored.name];
  if ('make' in explored) return explored;
  const one = { what: 'models', min: 1, max: 1, default: 1 };
  return entry({ size: one, bound: undefined, make: async () => explored });
};

/** The exploration of that name, or in that module; `undefined` where there is none. */
export const explorationNamed = async (name: string): Promise<ExplorationEntry | undefined> => {
  if (Object.hasOwn(others, name)) return others[name];
  // Each thread of an exploration comes here: no more is loaded than is needed. The last system of a name counts.
  for (const systemName of [...systemNames()].reverse()) {
    const system = await loadSystem(systemName);
    if (system !== undefined && Object.hasOwn(system.explorations, name)) return system.explorations[name];
  }
  const module = moduleOf(name);
  return module === undefined ? undefined : explorationIn(module);
};

/** `model` with only those properties whose names contain `property`. */
const judging = (model: StateModel<never, ActionValue>, property: string): StateModel<never, ActionValue> => {
  if (property === '') return model;
  return { ...model, properties: model.properties.filter(({ name }) => name.includes(property)) };
};

/** Which model is explored. */
export interface ModelRequest {
  readonly size: number;
  readonly bound: number;
  readonly operations: number;
  /** Host code instead of the protocol. */
  readonly hosts: boolean;
  /** Only properties whose names contain this text are judged; all for an empty one. */
  readonly property: string;
}

/** The model `name`; every thread of an exploration calls it, with a request in JSON. */
export const modelNamed = async (name: string, request: string): Promise<StateModel<never, ActionValue>> => {
  const known = await explorationNamed(name);
  if (known === undefined) throw new Error(`no model ${name}`);
  const { size, bound, operations, hosts: ofHosts, property } = JSON.parse(request) as ModelRequest;
  const hosted = ofHosts ? known.hosts?.make(size, bound) : undefined;
  return judging(await (hosted ?? known.make(size, bound, operations)), property);
};
