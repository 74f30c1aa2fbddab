/** The kinds of work, each loaded on use. */

import type { Kind } from '../../../tools/campaign/kind.js';
import type { Campaign } from '../../../tools/campaign/records.js';

const kinds: Readonly<Record<Campaign['kind'], () => Promise<Kind<unknown, unknown>>>> = {
  simulate: async () => (await import('./simulate.js')).simulateKind,
  plants: async () => (await import('./plants.js')).plantsKind,
  mutants: async () => (await import('./mutants.js')).mutantsKind,
  walks: async () => (await import('./walks.js')).walksKind,
};

/** The kind of a campaign. */
export const kindOf = ({ kind }: Campaign): Promise<Kind<unknown, unknown>> => kinds[kind]();
