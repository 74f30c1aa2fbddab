/** A Modular PlusCal spec with its deployment section, as a system (docs/pluscal.md). */

import { type SystemParts, systemOf, type TypedSystem } from '../../define/define-system.js';
import { networks } from '../../protocol/network.js';
import { clientPartsOf, modelIn } from './clients.js';
import { Compilation } from './compilation.js';
import { requestArgumentsIn } from './deployment/client-section.js';
import { ClusterLayout } from './deployment/cluster-layout.js';
import { type Deployment, loadDeployment } from './deployment/deployment.js';
import { simulationSettingsOf } from './deployment/simulation-section.js';
import { risksOf, warningsOf } from './deployment/warnings.js';
import { healthOf } from './health.js';
import { keyValueParts } from './key-value/parts.js';
import { nodeProtocol } from './protocol/protocol.js';
import { clusterModelOf, hostedBy, type NodeTypes } from './refinement.js';
import { nodeSchema } from './shared/messages.js';
import { failureIn } from './shared/rejection.js';
import { storedForm } from './stored.js';
import { agreedDigestsOf, specPartsOf } from './versions.js';

const clientsOf = (compilation: Compilation): Partial<SystemParts<NodeTypes>> => {
  const { deployment } = compilation;
  const clients = deployment.section.at('clients');
  const requests = [...requestArgumentsIn(clients)];
  modelIn(clients);
  if (requests.length === 0) return {};
  if (!deployment.uses.some(({ resource }) => resource === 'input'))
    clients.at('requests').refuse('no process reads requests; give a parameter the resource "input"');
  return {
    askArguments: Object.fromEntries(requests.map(([name, args]) => [name, args.map((arg) => arg.toUpperCase())])),
    clients: (constants) => clientPartsOf(compilation.layoutOf(constants), constants.nodes),
  };
};

/** Version 2 remembers evicted clients. It only adds a field, but release 0.7.0 must not read files with it. */
const sessionVersions = { current: 2, earlier: { 1: { migrate: (state: never): unknown => state } } };

/** The parts of the system. Throws a `TlaError`. */
const systemPartsOf = (deployment: Deployment): SystemParts<NodeTypes> => {
  const compilation = new Compilation(deployment);
  const health = healthOf(deployment);
  return {
    protocol: nodeProtocol(
      deployment.name,
      deployment.lowered.instances,
      (place) => compilation.machineOf(place),
      compilation.checkOf,
    ),
    schema: nodeSchema,
    parameters: {},
    constants: (cluster) => compilation.constantsOf(cluster, false),
    fixed: ['place'],
    stored: storedForm,
    ...(deployment.section.at('clients').at('sessions').value === 'node' && { versions: sessionVersions }),
    varying: ['processes', 'variables', 'resources'],
    agreed: () => agreedDigestsOf(deployment),
    host: async () =>
      hostedBy(
        await compilation.hostCode(),
        (constants) => compilation.layoutOf(constants),
        health,
        compilation.checkOf,
      ),
    cluster: (constants) => clusterModelOf(compilation.layoutOf(constants), constants.nodes),
    health: ({ place, dropped }) => health(place.nodes, dropped),
    status: {
      request: (nonce) => ({ tag: 'statusRequest', nonce }),
      fieldsIn: (message, nonce) =>
        message.tag === 'status' && message.nonce === nonce
          ? { dropped: message.dropped, processes: message.processes }
          : undefined,
    },
    asks: simulationSettingsOf(deployment).asks,
    ...clientsOf(compilation),
    ...keyValueParts(deployment),
    claims: { safeUnder: networks, liveUnder: networks },
    simulation: async () => (await import('./simulation.js')).simulationOf(compilation),
    audit: async () => ({ clientMessages: ['request', 'statusRequest'], requestsIn: () => 0 }),
  };
};

/** The system of the configuration at `path`, whose contents are `text`. Throws a `TlaError` or a `TextError`. */
export const deployedSystem = async (path: string, text: string): Promise<TypedSystem<NodeTypes>> => {
  const deployment = await loadDeployment(path, text);
  const settingPlaces = new Map(Array.from(specPartsOf(deployment), ([name, { place }]) => [name, place]));
  const warnings = (nodeCount: number): string[] => warningsOf(new ClusterLayout(deployment, nodeCount, false));
  const risks = (nodeCount: number): string[] => risksOf(new ClusterLayout(deployment, nodeCount, false));
  return Object.assign(systemOf(systemPartsOf(deployment)), { settingPlaces, warnings, risks, failureIn });
};
