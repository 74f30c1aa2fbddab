/** The system that the contract tests, with the settings and the workload of its cluster. */
import { expect } from 'vitest';
import { configuredName, systemNamed } from '../../cli/systems/systems.js';
import { wordsOf } from '../../system/ask-words.js';
import type { Capability } from '../../system/capabilities.js';
import type { System } from '../../system/define-system.js';
import type { StoreTool } from '../../system/tools/store.js';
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

const defaultWorkload = ({ name, asks = [] }: System, hasOperations: boolean): Subject['workload'] => {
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
  const system = await systemNamed(name);
  const tools = (await system.tools?.()) ?? {};
  const application = options.application ?? tools.store?.application;
  const runsOtherApplication = (tools.store?.application ?? application) !== application;
  const store = runsOtherApplication ? undefined : tools.store;
  return {
    ...options,
    system,
    configured: configuredName(name),
    application,
    store,
    workload: options.workload ?? (store ? storeWorkload : defaultWorkload(system, tools.operations !== undefined)),
    has: (capability) =>
      system.capabilities?.[capability] === true && !(runsOtherApplication && needsStore.includes(capability)),
  };
};
