/** IronRSM's constants as a counterexample's file holds them. */
import { servicePlain } from '../../../src/replication/checks/plain-constants.js';
import { defaultParameters } from '../shared/configuration.js';

/** Converts the constants for shrinking and for counterexample files. */
export const plainIronrsm = servicePlain(defaultParameters);
