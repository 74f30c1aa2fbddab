/** What build-main.ts does for its parent. Every method throws an error whose message is for the user. */

import { clusterFrom, type LoadedCluster, loadCluster } from '../../cluster/registry/cluster-config.js';
import { operationsOf, serviceOf } from '../../cluster/registry/operations.js';
import { subjectNamed } from '../../cluster/registry/subject.js';
import { isBuiltIn, loadSystem } from '../../cluster/registry/systems.js';
import { openMonitor } from '../../cluster/registry/tool-context.js';
import type { TypedSystem } from '../../define/define-system.js';
import { sampleCallOf } from '../../http/sample-call.js';
import { exitCodes, UsageError } from '../../platform/outcome.js';
import { type ActionTypes, foundersOf } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { AnyService } from '../../services/api.js';
import { definitionOf } from '../../services/definition.js';
import { isModulePath } from '../../services/modules/modules.js';
import { addressOf, type EndPoint, isLoopback } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ClusterMonitor } from '../../tools/status/cluster-monitor.js';
import type { ClusterView } from '../../tools/status/cluster-view.js';
import { asClient } from '../client-flags.js';
import { runOperation } from '../commands/client.js';
import type { ActionResult } from '../dashboard/model.js';
import { generatedConfig, type Subject } from './config-text.js';
import { type DataShape, outlineOf } from './data-shape.js';
import type { RequestForm } from './model.js';

export interface BuildFacts {
  readonly cluster: string;
  readonly nodes: readonly { readonly id: string; readonly address: EndPoint }[];
  /**
   * `service`: the application of an engine, which only its leader runs. `spec`: PlusCal.
   * `system`: any other code of the user's.
   */
  readonly kind: 'built in' | 'service' | 'spec' | 'system';
  /** The place of the module, if the kind is `service`. */
  readonly service: string | undefined;
  /** Whether the nodes replicate one state machine, so that it does not matter which of them prints. */
  readonly isReplicated: boolean;
  readonly shape: DataShape | undefined;
  readonly requests: readonly RequestForm[];
  /** The end of a `curl` command, if there is a service. */
  readonly sampleCall: string | undefined;
}

type AnySystem = TypedSystem<ActionTypes & SystemTypes>;

/** Three nodes can lose one. A system may allow only other sizes. */
const nodeCounts = [3, 2, 4, 5, 6, 7, 1];

const assertLoopback = ({ config }: LoadedCluster, file: string): void => {
  const outside = config.nodes.find(({ address }) => !isLoopback(addressOf(address)));
  if (outside === undefined) return;
  throw new UsageError(
    `${file}: node ${outside.id} has the address ${outside.address}, but ironkeel dev runs nodes only on loopback. Use a configuration with 127.0.0.1, or run this one with ironkeel serve.`,
  );
};

/** A node would refuse to start, which looks like code that does not fit the data. */
const assertApplication = async (place: string): Promise<void> => {
  const loaded = await (await import('../../replication/applications.js')).applicationApart(place, 'host');
  if (E.isLeft(loaded)) throw new UsageError(`${loaded.left}.`);
};

const shapeOf = ({ config, system }: LoadedCluster): DataShape => {
  const { parts } = system as AnySystem;
  const constants = parts.constants(config);
  if (E.isLeft(constants)) throw new UsageError(...constants.left);
  const states = foundersOf(config.nodes).map(({ address }) => {
    const state = parts.protocol.init(constants.right, address);
    const fixed: readonly unknown[] = parts.fixed ?? [];
    const stored = Object.fromEntries(Object.entries(Object(state)).filter(([name]) => !fixed.includes(name)));
    return outlineOf(stored);
  });
  const labels = [...(system.settingPlaces?.keys() ?? [])].flatMap(
    (name) => /^spec:(\w+\.(?!tla$)\w+)$/.exec(name)?.[1] ?? [],
  );
  return { version: system.protocolVersion ?? 1, states, labels };
};

const declaredArguments = (api: AnyService, request: string): RequestForm['declared'] => {
  const args = definitionOf(api).requests.get(request)?.args;
  return args && [...args].map(([name, { shape }]) => ({ name, shape }));
};

export class LoadedBuild {
  #cluster: LoadedCluster | undefined;
  #monitor: ClusterMonitor | undefined;
  /** A monitor takes one poll at a time. */
  #polled: Promise<unknown> = Promise.resolve();

  /** What the nodes of a module without a configuration run. */
  async subjectIn(module: string): Promise<Subject> {
    const named = await subjectNamed(module);
    let first: unknown;
    for (const nodeCount of nodeCounts) {
      try {
        await clusterFrom(generatedConfig('dev', { ...named, nodeCount }), 'its default configuration');
        return { ...named, nodeCount };
      } catch (error) {
        first ??= error;
      }
    }
    throw first;
  }

  /** Loads all code that a node would, so that a mistake in it stops no running node. */
  async load(file: string, key: string | undefined): Promise<BuildFacts> {
    const described = await loadCluster(file);
    assertLoopback(described, file);
    const loaded = asClient(described, { config: file, ...(key !== undefined && { key }) });
    const { config, system } = loaded;
    const api = await serviceOf(loaded);
    const hasApplication = isModulePath(config.application ?? '');
    const isOwnSystem = !isBuiltIn(system.name) || system !== (await loadSystem(system.name));
    if (isOwnSystem) await (system as AnySystem).definition();
    if (hasApplication && api === undefined) await assertApplication(config.application as string);
    const operations = Object.entries(await operationsOf(system, api));
    const requests = operations
      .filter(([, { application = config.application }]) => application === config.application)
      // The declared requests of a service make the raw one useless.
      .filter(([name]) => name !== 'request' || api === undefined || operations.length === 1)
      .map(([name, { args = [] }]) => ({ name, args, declared: api && declaredArguments(api, name) }));
    this.#monitor = await openMonitor(loaded, { userData: true });
    this.#cluster = loaded;
    const ofCode = isOwnSystem || hasApplication ? 'system' : 'built in';
    const ofSystem = system.settingPlaces === undefined ? ofCode : 'spec';
    return {
      cluster: config.cluster,
      nodes: foundersOf(config.nodes).map(({ id, address }) => ({ id, address })),
      kind: hasApplication && api !== undefined ? 'service' : ofSystem,
      service: hasApplication && api !== undefined ? config.application : undefined,
      isReplicated: (system as AnySystem).parts.userCode?.machineOf !== undefined,
      shape: isOwnSystem && !hasApplication ? shapeOf(loaded) : undefined,
      requests,
      sampleCall: api && sampleCallOf(definitionOf(api), config.tokens !== undefined),
    };
  }

  poll(timeoutMs: number): Promise<ClusterView> {
    const view = this.#polled.then(() => (this.#monitor as ClusterMonitor).poll(timeoutMs));
    this.#polled = view.catch(() => undefined);
    return view;
  }

  /** The text that `ironkeel client` would print. */
  async call(name: string, words: readonly string[]): Promise<ActionResult> {
    const { exitCode = exitCodes.ok, text = '' } = await runOperation(this.#cluster as LoadedCluster, name, words, {});
    return { ok: exitCode === exitCodes.ok, text };
  }
}
