/** WormTX as a layer that uses the registers, and as a stack on WormSpace. */
import { type ClusterDescription, defineSystem, E, entry, rolesOf, stack } from '../../src/index.js';
import { registers } from '../wormspace/public/spec.js';
import { wormspace } from '../wormspace/public/system.js';
import { txCluster } from './invariants.js';
import { txProtocol } from './protocol.js';
import { type Configuration, parameterTable, roleTable, txSchema, variantOf, variants } from './shared.js';

const members = rolesOf(parameterTable, roleTable);

const constants = (cluster: ClusterDescription): E.Either<readonly string[], Configuration> => {
  const made = members.constants(cluster);
  if (E.isLeft(made) || variantOf(made.right) > 'D' || made.right.roles.coordinator.length > 0) return made;
  return E.left([
    `variant ${variantOf(made.right)} needs a node with the role "coordinator"; add one, or use variant E or F`,
  ]);
};

/** The models by name: one for each variant, and one that also trims. */
const scripts = [
  ['wormtx', 'E', false],
  ...variants.filter((v) => v !== 'E').map((variant) => [`commit-${variant.toLowerCase()}`, variant, false] as const),
  ['commit-trim', 'F', true],
] as const;

/** Atomic commit without an implementation of its registers. */
export const txLayer = defineSystem({
  ...members,
  constants,
  plain: { ...members.plain, restore: constants },
  uses: registers,
  protocol: txProtocol,
  schema: txSchema,
  fixed: ['me', 'constants'],
  host: () => import('./refinement.js'),
  tools: () => import('./tools.js'),
  cluster: txCluster,
  // Time only triggers recoveries and reports.
  toleratesClockLeap: () => true,
  status: {
    request: (nonce) => ({ tag: 'statusRequest', nonce }) as const,
    fieldsIn: (m, nonce) =>
      m.tag === 'status' && m.nonce === nonce
        ? { store: m.store ?? 'none', decided: m.decided, remembered: m.remembered }
        : undefined,
  },
  audit: async () => ({ clientMessages: ['begin', 'commit', 'query', 'statusRequest'], requestsIn: () => 0 }),
  simulationOptions: {
    variant: { type: 'choice', choices: variants, description: 'how the votes reach the managers' },
  },
  simulation: async () => ({ ...(await import('./checks/simulation.js')) }),
  explorations: (models) =>
    Object.fromEntries(
      scripts.map(([name, variant, trims]) => [
        name,
        entry({
          size: { what: 'managers', min: 1, max: 3, default: trims ? 1 : 2 },
          bound: undefined,
          make: async (size) => (await import('./checks/models.js')).txModel(models, variant, size, trims),
        }),
      ]),
    ),
});

/** Non-blocking atomic commit on WormSpace. The parameter `registers` chooses between Paxos and a chain. */
export const wormtx = stack(txLayer, wormspace);
