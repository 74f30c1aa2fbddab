/** The system that the contract tests, with the settings and the workload of its cluster. */
import { expect } from 'vitest';
import { serviceNamed, subjectNamed } from '../../cluster/registry/subject.js';
import { configuredName, systemNamed } from '../../cluster/registry/systems.js';
import type { Capability } from '../../define/capabilities.js';
import { wordsOf } from '../../define/clients/ask-words.js';
import type { System } from '../../define/define-system.js';
import type { StoreTool } from '../../define/tools/store.js';
import { definitionOf } from '../../services/definition.js';
import { placeFrom } from '../../services/modules/modules.js';
import { exampleLines } from '../../services/workload.js';
import type { ContractOptions, ContractRound } from './options.js';

/** A system and its options, with defaults filled in. */
export interface Subject extends ContractOptions {
  readonly system: System;
  /** The value of `system` in a cluster configuration. */
  readonly configured: string;
  readonly store: StoreTool | undefined;
  readonly workload: NonNullable<ContractOptions['workload']>;
  /** Whether `capability` applies with the chosen application. */
  has(capability: Capability): boolean;
}

const storeWorkload = async ({ client, round }: ContractRound): Promise<void> => {
  for (let earlier = 0; earlier < round; earlier++)
    expect(await client('get', `key${earlier}`), 'an acknowledged write').toBe(`value${earlier}`);
  await client('set', `key${round}`, `value${round}`);
};

const defaultWorkload = (
  { name, asks = [] }: Pick<System, 'name' | 'asks'>,
  hasOperations: boolean,
): Subject['workload'] => {
  const [first] = asks;
  if (first === undefined && hasOperations)
    throw new Error(`${name} has client operations of its own. Pass contractSuite a workload that calls them.`);
  // Only the audit at the end can tell whether these replies were right.
  return async ({ client }) => {
    if (first !== undefined) await client(...wordsOf(first));
  };
};

const needsStore: readonly Capability[] = ['deadlines', 'ttls', 'quota', 'gateway'];

/** Loads the system that `name` means on the command line. */
export const subjectOf = async (name: string, options: ContractOptions): Promise<Subject> => {
  const named = await subjectNamed(name, options.application);
  const system = await systemNamed(named.system);
  const tools = (await system.tools?.()) ?? {};
  const application = named.application ? placeFrom(process.cwd(), named.application) : tools.store?.application;
  const api = options.workload === undefined ? await serviceNamed(application) : undefined;
  const asked = api === undefined ? system : { name: api.name, asks: exampleLines(definitionOf(api)) };
  const runsOtherApplication = (tools.store?.application ?? application) !== application;
  const store = runsOtherApplication ? undefined : tools.store;
  return {
    ...options,
    system,
    configured: configuredName(named.system),
    application,
    store,
    workload: options.workload ?? (store ? storeWorkload : defaultWorkload(asked, tools.operations !== undefined)),
    has: (capability) =>
      (system.capabilities?.[capability] === true || options.alsoTest?.includes(capability) === true) &&
      !(runsOtherApplication && needsStore.includes(capability)),
  };
};
