/** WormSpace without its tools. The client needs the system and the tools need the client, so system.ts adds them. */
import { defineSystem, E, rolesOf } from '../../src/index.js';
import { explorations } from './checks/explorations.js';
import { wormProtocol } from './protocol/protocol.js';
import { protocolHealth } from './refinement/health.js';
import { wormCluster } from './refinement/invariants.js';
import { implementations, parameterTable, roleTable } from './shared/configuration.js';
import { paxosRequests, wormSchema } from './shared/messages.js';
import { registers } from './spec.js';

const members = rolesOf(parameterTable, roleTable);

const constants: typeof members.constants = (cluster) => {
  const checked = members.constants(cluster);
  if (E.isLeft(checked)) return checked;
  const { registerSuspectMs, registerHeartbeatMs } = checked.right.parameters;
  if (registerSuspectMs >= 2 * registerHeartbeatMs) return checked;
  return E.left([
    `registerSuspectMs (${registerSuspectMs}) must be at least twice registerHeartbeatMs (${registerHeartbeatMs}), or the chain keeps removing healthy servers`,
  ]);
};

export const core = defineSystem({
  ...members,
  constants,
  protocol: wormProtocol,
  schema: wormSchema,
  provides: registers,
  libraries: { messages: [...paxosRequests, 'request'] },
  fixed: ['me', 'constants'],
  host: () => import('./refinement/host.js'),
  cluster: wormCluster,
  proofs: async () => (await import('./proof/link.js')).proofs,
  health: protocolHealth,
  // Time only triggers retries and reconfigurations.
  toleratesClockLeap: () => true,
  status: {
    request: (nonce) => ({ tag: 'statusRequest', nonce }) as const,
    fieldsIn: (m, nonce) =>
      m.tag === 'status' && m.nonce === nonce
        ? { role: m.role, epoch: m.epoch, segments: m.segments, registers: m.registers }
        : undefined,
  },
  audit: async () => ({ clientMessages: ['statusRequest'], requestsIn: () => 0 }),
  simulationOptions: {
    registers: { type: 'choice', choices: implementations, description: 'the implementation of the registers' },
  },
  explorations: () => explorations,
  simulation: async () => {
    const { draw, claims, goals, reached } = await import('./checks/simulation.js');
    return { draw, claims, goals, reached };
  },
});
