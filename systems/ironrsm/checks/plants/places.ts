/** The files that plants patch, and the simulation settings that search for them. */
import type { Hunt, Patch, Plant } from '../../../../src/checks/plants/plant.js';
import type { RsmSteering } from '../../../../src/replication/checks/simulation/steering.js';
import type { Parameters } from '../../shared/configuration.js';

/** The simulation settings that search for a plant (an injected bug), with IronRSM's parameters and options. */
export type RsmHunt = Hunt<Parameters, RsmSteering>;
/** A plant whose search uses those settings. */
export type RsmPlant = Plant<RsmHunt>;

/** A file of the host's roles. */
export const host = (role: string): string => `systems/ironrsm/host/${role}.js`;
/** A file of the protocol's roles. */
export const protocol = (role: string): string => `systems/ironrsm/protocol/${role}.js`;

/** A file of the replication library, such as `host/executor`. */
export const library = (file: string): string => `src/replication/${file}.js`;

export const hostFile = 'systems/ironrsm/host/host.js';
export const protocolFile = 'systems/ironrsm/protocol/protocol.js';

/** For bugs that show wherever requests are executed. */
export const quick: RsmHunt = { runs: 60, steps: 1000 };
/** The default settings of `simulate`. */
export const defaults: RsmHunt = { runs: 2000, steps: 1000, mixed: true };
/** For bugs that need frequent view changes. */
export const long: RsmHunt = { runs: 400, steps: 3000 };
/** For liveness bugs. The safety phase is short, because these bugs show after the faults heal. */
export const live: RsmHunt = { runs: 200, steps: 600 };
/** The runs that a control must pass. */
export const control: RsmHunt = { runs: 20, steps: 1000 };

/** View timeouts that are short and barely grow: views change often, and a proposer soon leads again. */
export const shortEpochs = {
  viewTimeoutMs: { from: 15, to: 30 },
  viewTimeoutMsMax: 60,
} satisfies RsmHunt['parameters'];

/** The log is truncated at once and states have small pieces, so a lagging replica needs a multi-datagram transfer. */
export const smallPieces = { retainOpsMax: 1, pieceBytesMax: { oneOf: [24, 200] } } satisfies RsmHunt['parameters'];

/** Turns off the verification of copies, which would discard a wrong one before the check under test sees it. */
export const unverifiedCopies: Patch = {
  file: library('shared/copy-digest'),
  find: 'copyDigest(headDigestOf(headState), app) === digest',
  replace: 'true',
};

/** Only the counter: one execution too many or too few shows in every later reply. */
export const counterOnly: RsmSteering = { app: 'counter' };

/** In runs with delays, up to half of the datagrams are delayed, by up to 400 ms. */
export const manyDelays = { strengthFactors: { delay: 5 } } satisfies Partial<RsmHunt>;

/** Every run loses 40 % of its datagrams. */
export const manyLosses = { strengths: { loss: 1.6 } } satisfies Partial<RsmHunt>;

/**
 * Turns off the invariants that compare each state with a replay of the chosen operations. They would report an
 * execution bug first. Without them, the service refinement must catch the bug on its own.
 */
export const withoutFolds = {
  withoutInvariants: [
    "a replica's application state, sessions and kept replies are the fold of the chosen operations before its position",
    'a state transfer chunk and its digest match the state after the chosen operations',
  ],
  // The durability check would otherwise report a wrong reply first, because no state on disk justifies it.
  withoutChecks: ['early replies'],
} satisfies Partial<RsmHunt>;
