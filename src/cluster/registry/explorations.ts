/** The models available to `ironkeel explore`: those of the systems, of bootstrap, and of classic algorithms. */
import type { ActionValue, ModelImport, StateModel } from '../../checks/explorer/index.js';
import { type ExplorationEntry, entry } from '../../define/checks/exploration-entry.js';
import type { System } from '../../define/define-system.js';
import { UsageError } from '../../platform/outcome.js';
import { type NetworkName, networks } from '../../protocol/network.js';
import { importModule, isModulePath } from '../../services/modules/modules.js';
import { E } from '../../spec/prelude.js';
import { splitModelName } from './model-names.js';
import { exportOf, isSystem, loadSystem, moduleOf, systemNames } from './systems.js';

const others: Readonly<Record<string, ExplorationEntry>> = {
  birth: entry({
    size: { what: 'cluster members', min: 2, max: 5, default: 3 },
    bound: { what: 'state losses', min: 0, max: 5, default: 2 },
    make: async (size, bound) => (await import('../../checks/bootstrap/model.js')).bootstrapModel(size, bound),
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

const modelsOf = async (system: string): Promise<Readonly<Record<string, ExplorationEntry>>> =>
  (await loadSystem(system))?.explorations ?? {};

/** The model with this full name, or the framework's model of this name. It loads at most one system. */
const modelWithFullName = async (name: string): Promise<ExplorationEntry | undefined> => {
  if (Object.hasOwn(others, name)) return others[name];
  const parts = splitModelName(name);
  if (parts === undefined) return undefined;
  const models = await modelsOf(parts.system);
  return Object.hasOwn(models, parts.model) ? models[parts.model] : undefined;
};

/** The full names of all the systems' models that have the bare name `name`. */
const modelsCalled = async (name: string): Promise<readonly string[]> => {
  const systems = systemNames();
  const models = await Promise.all(systems.map(modelsOf));
  return systems.filter((_, i) => Object.hasOwn(models[i] ?? {}, name)).map((system) => `${system}/${name}`);
};

/** The full names that `name` may mean. A system's own name has one meaning. */
const meaningsOf = async (name: string): Promise<readonly string[]> => {
  for (const full of [name, `${name}/${name}`]) if ((await modelWithFullName(full)) !== undefined) return [full];
  return isModulePath(name) ? [] : modelsCalled(name);
};

/** The full name of the model `name`, or `name` if no named system has it. Throws a `UsageError` if it is ambiguous. */
export const fullModelName = async (name: string): Promise<string> => {
  const meanings = await meaningsOf(name);
  if (meanings.length > 1)
    throw new UsageError(`Several systems have a model "${name}": choose from ${meanings.join(', ')}.`);
  return meanings[0] ?? name;
};

/** Every model that has a name here, by its bare name if that selects it, otherwise by its full name. */
export const loadExplorations = async (): Promise<Readonly<Record<string, ExplorationEntry>>> => {
  const found: Record<string, ExplorationEntry> = {};
  for (const system of systemNames()) {
    for (const [name, model] of Object.entries(await modelsOf(system))) {
      const full = `${system}/${name}`;
      found[(await meaningsOf(name)).join() === full ? name : full] = model;
    }
  }
  return { ...found, ...others };
};

type Explored = System | ExplorationEntry | StateModel<never>;

const isExplored = (value: unknown): value is Explored =>
  isSystem(value) ||
  (typeof value === 'object' && value !== null && 'name' in value && 'init' in value && 'properties' in value) ||
  (typeof value === 'object' && value !== null && 'make' in value && 'size' in value);

const exploredIn = (module: string): Promise<Explored> =>
  exportOf(module, isExplored, 'model', 'export a model, or the system that has one');

/** The file and export name of the model `name`, or `undefined` unless a module exports the model directly. */
export const importOf = async (name: string): Promise<ModelImport | undefined> => {
  const module = (await meaningsOf(name)).length > 0 ? undefined : moduleOf(name);
  if (module === undefined) return undefined;
  const [from = ''] = module.split('#');
  const [explored, exports] = [await exploredIn(module), await importModule(from)];
  if (!('properties' in explored) || E.isLeft(exports)) return undefined;
  const exported = Object.keys(exports.right).find((key) => exports.right[key] === explored);
  return exported === undefined ? undefined : { from, name: exported };
};

/** Loads a module's model. The module may export a system, a parameterized model (`entry`) or a plain model. */
const explorationIn = async (module: string): Promise<ExplorationEntry> => {
  const explored = await exploredIn(module);
  if ('explorations' in explored) {
    const own = explored.explorations[explored.name];
    if (own !== undefined) return own;
    throw new UsageError(
      `The system ${explored.name} has no model of that name to explore: set "explorations" in defineSystem, as in docs/tutorial.md.`,
    );
  }
  if ('make' in explored) return explored;
  const one = { what: 'models', min: 1, max: 1, default: 1 };
  return entry({ size: one, bound: undefined, make: async () => explored });
};

/** Finds a model by name or module. Returns `undefined` if there is none. */
export const explorationNamed = async (name: string): Promise<ExplorationEntry | undefined> => {
  const named = await modelWithFullName(await fullModelName(name));
  if (named !== undefined) return named;
  const module = moduleOf(name);
  return module === undefined ? undefined : explorationIn(module);
};

/** `model` with only those properties whose names contain `property`. */
const judging = (model: StateModel<never, ActionValue>, property: string): StateModel<never, ActionValue> => {
  if (property === '') return model;
  return { ...model, properties: model.properties.filter(({ name }) => name.includes(property)) };
};

/** The settings that select an instance of a model. */
export interface ModelRequest {
  readonly size: number;
  readonly bound: number;
  readonly operations: number;
  /** Whether to explore the host code instead of the protocol. */
  readonly hosts: boolean;
  /** Only properties whose names contain this text are checked. The empty string selects all. */
  readonly property: string;
  /** False leaves out the model's `noDeadlock` property. */
  readonly deadlock?: false;
  /** Leaves out the model's liveness properties. */
  readonly safetyOnly?: true;
  /** By default, the network that the model states. */
  readonly network?: NetworkName | undefined;
}

/** Builds the model `name`. `request` is a `ModelRequest` as JSON, because worker threads also call this. */
export const modelNamed = async (name: string, request: string): Promise<StateModel<never, ActionValue>> => {
  const known = await explorationNamed(name);
  if (known === undefined) throw new Error(`no model ${name}`);
  const asked = JSON.parse(request) as ModelRequest;
  const { size, bound, operations, hosts: ofHosts, property, network, deadlock, safetyOnly } = asked;
  const selected = (model: StateModel<never, ActionValue>): StateModel<never, ActionValue> => {
    if (deadlock !== false && !safetyOnly) return judging(model, property);
    const skipped = [deadlock === false && 'noDeadlock', safetyOnly && 'leadsTo'];
    const properties = model.properties.filter(({ kind }) => !skipped.includes(kind));
    const { temporal: _, ...withoutTemporal } = model;
    return judging({ ...(safetyOnly ? withoutTemporal : model), properties }, property);
  };
  const semantics = networks.find((one) => one.name === network);
  if (semantics !== undefined) {
    const model = await known.under?.(semantics, size, bound, operations);
    if (model === undefined) throw new UsageError(`The model ${name} has a network of its own. Remove --network.`);
    return selected(model);
  }
  const hosted = ofHosts ? known.hosts?.make(size, bound) : undefined;
  return selected(await (hosted ?? known.make(size, bound, operations)));
};
