/** The core's parameters for a simulation. They are small, so that every limit is reached in a short run. */
import type { Random } from '../../../src/checks/index.js';
import type { CoreParameters } from '../shared/core.js';

/** Half of the runs have election timeouts near the network's delays, where elections overlap. */
export const drawCoreParameters = (random: Random): CoreParameters => {
  const electionTimeoutMs = random.chance(0.5) ? random.int(30, 60) : random.int(60, 300);
  return {
    electionTimeoutMs,
    heartbeatPeriodMs: Math.floor(electionTimeoutMs / random.int(2, 3)),
    commitNoticeMs: random.pick([0, 5, 1000]),
    inflightEntriesMax: random.pick([1, 4, 2048]),
    inflightBytesMax: random.pick([100, 1 << 22]),
    catchUpOpsMax: random.pick([1, 1, 2, 64]),
    catchUpBytesMax: random.pick([100, 1 << 18]),
    retainOpsMax: random.pick([1, 8, 1024]),
    retainBytesMax: random.pick([500, 1 << 24, 1 << 24]),
    pieceBytesMax: random.pick([200, 1 << 17]),
    receiveMax: random.pick([1, 4, 64]),
  };
};

/** A simulated step takes a few milliseconds, so one packet per step is a few packets in a shorter period. */
const singlePacketPeriodMsMin = 30;

/**
 * Raft is live only if a message is answered within an election timeout. With many nodes, clients and a short heartbeat
 * period, a node that takes one packet per step falls further behind forever, and every vote that it reads is stale.
 */
export const withinCapacity = (p: CoreParameters): CoreParameters =>
  p.receiveMax === 1 && p.heartbeatPeriodMs < singlePacketPeriodMsMin ? { ...p, receiveMax: 4 } : p;
