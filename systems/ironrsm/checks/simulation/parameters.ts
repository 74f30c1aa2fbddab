/** The parameters that a seed draws for an IronRSM cluster. Recorded seeds depend on the order of the draws. */
import type { Random } from '../../../../src/platform/random.js';
import { defaultParameters, type Parameters } from '../../shared/configuration.js';

/** In one run of six, held requests hit their byte limit before their count limit. */
const withHeldBytes = (drawn: Parameters): Parameters =>
  drawn.voteBytesMax === 400 && drawn.requestsHeldMax === 64 ? { ...drawn, heldBytesMax: 100 } : drawn;

/**
 * Favors small bounds and short timeouts, so that a short run fills logs, session tables, windows, reply caches and
 * state pieces, and its timers fire.
 */
export const drawParameters = (random: Random): Parameters =>
  withHeldBytes({
    ...defaultParameters,
    logLengthMax: random.pick([4, 8, 32, 1024]),
    voteBytesMax: random.pick([400, 1 << 26]),
    batchRequestsMax: random.pick([1, 2, 8]),
    batchBytesMax: random.pick([100, 200, 1 << 18, 1 << 18]),
    requestBytesMax: random.pick([64, 256, 8_000]),
    requestsHeldMax: random.pick([8, 64, 65_536]),
    sessionsMax: random.pick([2, 4, 8, 64]),
    // Shorter than the think time of competing clients, so that a session is sometimes idle enough to evict.
    sessionIdleMs: random.pick([0, 10, 40]),
    sessionWindow: random.pick([1, 2, 8, 64]),
    replyBytesMax: random.pick([40, 400, 1 << 26]),
    pipelineMax: random.pick([1, 2, 4]),
    receiveMax: random.pick([1, 4, 64]),
    resendOpsMax: random.pick([1, 4, 16]),
    retainOpsMax: random.pick([1, 8, 1024]),
    retainBytesMax: random.pick([500, 1 << 25]),
    catchUpOpsMax: random.pick([1, 4, 64]),
    catchUpBytesMax: random.pick([200, 1 << 18]),
    pieceBytesMax: random.pick([24, 200, 1 << 17]),
    // While a replica retries a crashed supplier, a full log blocks execution, and several short epochs can pass.
    transferTriesMax: random.pick([1, 8]),
    heartbeatPeriodMs: random.int(20, 60),
    quietHeartbeatPeriodMs: random.pick([20, 100, 500]),
    viewTimeoutMs: random.chance(0.5) ? random.int(15, 60) : random.int(60, 300),
    // A low cap causes election storms, in which unfinished ballots overlap.
    viewTimeoutMsMax: random.pick([60, 300, 2_000]),
    retransmitPeriodMs: random.int(30, 100),
    retransmitPeriodMsMax: random.pick([100, 400]),
  });
