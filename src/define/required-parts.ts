/**
 * Names the missing parts of a system, because modules load without a type check. A node runs without the contents of
 * `cluster` and `simulation`, so only a check refuses a system for those.
 */
import { ModuleFault } from '../services/modules/modules.js';

/** Descriptions of parts, by their paths. An object comes before its fields. */
type Needed = Readonly<Record<string, string>>;

const ofSystem: Needed = {
  protocol: 'the result of protocolOf',
  'protocol.init': "a node's initial state, which is the second argument of protocolOf",
  schema: 'the schema of its messages',
  parameters: 'a table of parameters, which may be empty',
  constants: 'a function from a cluster configuration to the constants, which membersOf provides',
  fixed: "the fields of a node's state that never change",
  cluster: 'its invariants and its mapping to the spec',
  simulation: 'the clusters that the simulator generates',
};

const ofSimulation: Needed = {
  nodes: 'the smallest and the largest cluster size',
  parameters: 'a function that generates the parameters of a run, such as () => ({})',
  liveUnder: 'the networks on which the system makes progress',
};

const ofModel: Needed = {
  history: 'a function that creates the ghost history, such as () => null',
  remember: 'a function that updates the ghost history, such as () => undefined',
  invariants: 'a list of invariants, which may be empty',
  refinement: 'the mapping to the spec, with service, steps and abstract',
  'refinement.service': 'the spec',
  'refinement.service.justifies': "a function that checks a packet against the spec's state",
  'refinement.steps': 'a function from a change of the cluster to the steps of the spec',
  'refinement.abstract': "a function from the cluster's state to the spec's state",
};

const ofSteppingSpec: Needed = {
  next: 'a function from a state and a step to the next state',
  asked: 'a function that checks that clients requested a step, such as () => holds',
};

const fieldOf = (value: unknown, name: string): unknown => (value as Record<string, unknown> | undefined)?.[name];

const assertHas = (owner: string, given: unknown, needed: Needed): void => {
  for (const [path, what] of Object.entries(needed))
    if (path.split('.').reduce(fieldOf, given) === undefined)
      throw new ModuleFault(`${owner} needs "${path}": ${what}`);
};

/** Throws a `ModuleFault` if a system lacks a part. */
export const assertWhole = (parts: object): void => assertHas('a system', parts, ofSystem);

/** Throws a `ModuleFault` if the short `simulation` of the system `name` lacks a part. */
export const assertWholeSimulation = (name: string, simulation: object): void =>
  assertHas(`the "simulation" of ${name}`, simulation, ofSimulation);

/** Checks the result of `cluster`. A spec that takes no step needs no `next` or `asked`, so those throw on use. */
export const wholeModel = <M extends { readonly refinement: { readonly service: object } }>(
  name: string,
  model: M,
): M => {
  assertHas(`the "cluster" of ${name}`, model, ofModel);
  const { service } = model.refinement;
  if (Object.keys(ofSteppingSpec).every((part) => fieldOf(service, part) !== undefined)) return model;
  const next = (): void => assertHas(`the spec of ${name}`, service, ofSteppingSpec);
  return { ...model, refinement: { ...model.refinement, service: { ...service, next } } };
};
