/** The simulation of a compiled system, from the `simulation` part of its deployment section. */

import { followedBy, type Healed, type Progress } from '../../checks/simulator/checkers/progress.js';
import { drawNodes } from '../../checks/simulator/simulated-system.js';
import { serviceUsers } from '../../checks/simulator/users/service-users.js';
import type { SimulationParts } from '../../define/define-system.js';
import { networks } from '../../protocol/network.js';
import { E } from '../../spec/prelude.js';
import { roleGroups } from '../../spec/roles.js';
import { clientPartsOf } from './clients.js';
import type { Compilation } from './compilation.js';
import { requestArgumentsIn } from './deployment/client-section.js';
import { simulationSettingsOf } from './deployment/simulation-section.js';
import { predicateIn } from './predicates.js';
import type { NodeState } from './protocol/state.js';
import type { NodeTypes } from './refinement.js';

/** For progress after the faults heal. Retransmissions back off to a second, and a request may need several. */
const bounds = { withinSteps: 30_000, withinMs: 30_000 };

export const simulationOf = (compilation: Compilation): SimulationParts<NodeTypes> => {
  const { deployment } = compilation;
  const { least, most, asks, tolerates, eventually, exceptions } = simulationSettingsOf(deployment);
  const askArguments = Object.fromEntries(requestArgumentsIn(deployment.section.at('clients')));
  const external = deployment.groups.find(({ kind }) => kind.needsHost || kind.isObserved);
  return {
    exceptions: {
      ...exceptions,
      ...(external && {
        hostFailures: `Only host code can use the resource ${external.name}, so its labels would block.`,
      }),
      uncompared: {
        'resources.cells': 'Ghost state: only the judge runs the mapping macros, on its own copy of their variables.',
        'resources.states.*.ghost': 'Ghost state: it relates the model of a resource to the variables of its macro.',
      },
    },
    claims: { safeUnder: networks, liveUnder: networks },
    goals: ['label', ...(asks.length > 0 ? ['request'] : [])],
    reached: ({ step: { tag } }) => (tag.includes('.') ? ['label', tag] : tag),
    plain: {
      describe: ({ nodes }) => ({
        nodes: nodes.map((address, i) => ({ id: String(i + 1), address })),
        application: undefined,
        parameters: {},
      }),
      restore: (cluster) => compilation.constantsOf(cluster, true),
    },
    draw: (random, options) => {
      const hosts = drawNodes(random, options, least, most);
      const nodes = hosts.map((address, i) => ({ id: String(i + 1), address }));
      const drawn = compilation.constantsOf({ nodes }, true);
      if (E.isLeft(drawn)) throw new Error(drawn.left.join('; '));
      const layout = compilation.layoutOf(drawn.right);
      const parts = clientPartsOf(layout, hosts);
      const users =
        asks.length === 0
          ? undefined
          : serviceUsers(random, options, { clients: parts, asks, askArguments, exceptions });
      const isReached = eventually && predicateIn(eventually, layout, hosts);
      const progress = ({ stateOf, running }: Healed<NodeState>): Progress => {
        const waitingFor = (): string[] => [`${eventually?.source()} to hold`];
        const own = { ...bounds, reached: () => isReached?.(stateOf) ?? true, waitingFor };
        return users === undefined ? own : followedBy({ ...users.progress({ running }), ...bounds }, () => own);
      };
      const roles = roleGroups({ node: { min: 1, max: Infinity, tolerates } }, nodes);
      return { constants: drawn.right, hosts, roles, clients: [], ...users, ...((users || isReached) && { progress }) };
    },
  };
};
