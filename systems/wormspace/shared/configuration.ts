/** What every node knows from the start: the servers, the implementation and the parameters. */
import { choice, type ParameterTable, type RoleMembers, type RoleTable } from '../../../src/host/index.js';
import { valueBytesLimit } from './calls.js';

/** The values of the parameter `registers`. */
export const implementations = ['paxos', 'chain'] as const;

export const serversMax = 9;

/** The most registers in one page of a state transfer. */
export const pageRegistersLimit = 1024;

/** A page of a state transfer ends with the value that brings it to this size. */
export const pageBytesMax = 256 * 1024;

/** The number of segments that a library remembers as allocated. */
export const allocatedMax = 64;

/** A library remembers the last token that it spent for each remainder of an address by this number. */
export const spentSlots = 4096;

/** The number of listeners that a server keeps for a register. Others learn the value when they ask again. */
export const watchersMax = 32;

/** An ordinary failover chooses the next chain within this many Paxos rounds. Later rounds back off. */
export const promptRoundsMax = 6;

/** The longest backoff of a reconfiguration, in multiples of `registerSuspectMs`. */
export const backoffPeriodsMax = 16;

export const parameterTable = {
  registers: choice(implementations, 'how the servers replicate the registers'),
  registerBytesMax: [2 * 1024 * 1024, 1, valueBytesLimit, 'the largest value of a register'],
  registerCallsMax: [4096, 1, 1_000_000, 'the most open calls of one library', 'own'],
  registerResendMs: [50, 1, 60_000, 'how long a library waits before it first retries a call', 'own'],
  registerAttemptsMax: [8, 1, 1_000, 'how many attempts a library makes before a call ends as unknown', 'own'],
  registerHeartbeatMs: [100, 1, 60_000, 'the time between the heartbeats of chain servers'],
  registerSuspectMs: [600, 1, 600_000, 'how long a chain server may be silent before the others remove it'],
  registerPageMax: [512, 1, pageRegistersLimit, 'the most registers in one page of a state transfer', 'own'],
} as const satisfies ParameterTable;

export const roleTable = {
  server: { min: 1, max: serversMax, tolerates: 'minority' },
} as const satisfies RoleTable;

export type Configuration = RoleMembers<typeof parameterTable, typeof roleTable>;

/** Whether the cluster uses chain replication. */
export const usesChain = ({ parameters }: Configuration): boolean => parameters.registers === 1;

/** The size of a majority of the servers. */
export const quorumOf = ({ roles }: Configuration): number => (roles.server.length >> 1) + 1;
