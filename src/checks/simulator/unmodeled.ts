/** The model of a cluster whose replicas may differ. Such a cluster refines no spec, and brings a check of its own. */
import type { ModelOf, SystemTypes } from '../../refinement/system-types.js';
import { holds } from '../../spec/check.js';
import { O } from '../../spec/prelude.js';

/** Accepts every step. */
export const anyBehavior: ModelOf<SystemTypes> = {
  invariants: [],
  history: () => undefined,
  remember: () => undefined,
  refinement: {
    service: { name: 'anything', init: null, next: () => O.none, asked: () => holds, justifies: () => holds },
    steps: () => [],
    abstract: () => null,
  },
};
