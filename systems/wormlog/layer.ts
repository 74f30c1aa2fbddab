/** WormLog as a layer that uses the registers. */
import { defineSystem, entry, rolesOf } from '../../src/index.js';
import { registers } from '../wormspace/public/spec.js';
import { health } from './health.js';
import { logCluster } from './invariants.js';
import { logProtocol } from './protocol.js';
import { logSchema, parameterTable, roleTable } from './shared.js';

const scripts = { wormlog: 'failover', 'log-tail': 'tail', 'log-holes': 'holes', 'log-trim': 'trim' } as const;

/** The shared log without an implementation of its registers. */
export const logLayer = defineSystem({
  ...rolesOf(parameterTable, roleTable),
  uses: registers,
  libraries: { messages: [] },
  protocol: logProtocol,
  schema: logSchema,
  fixed: ['me', 'constants'],
  host: () => import('./refinement.js'),
  cluster: logCluster,
  // Time only triggers retries and takeovers.
  toleratesClockLeap: () => true,
  health,
  status: {
    request: (nonce) => ({ tag: 'statusRequest', nonce }) as const,
    fieldsIn: (m, nonce) =>
      m.tag === 'status' && m.nonce === nonce ? { sequencer: m.sequencer, next: m.next } : undefined,
  },
  audit: async () => ({ clientMessages: ['ask', 'statusRequest'], requestsIn: () => 0 }),
  simulation: async () => ({ ...(await import('./checks/simulation.js')) }),
  explorations: (models) =>
    Object.fromEntries(
      Object.entries(scripts).map(([name, script]) => [
        name,
        entry({
          size: { what: 'logs', min: 1, max: 1, default: 1 },
          bound: undefined,
          make: async () => (await import('./checks/models.js')).logModel(models, script),
        }),
      ]),
    ),
});
