/** IronKV's proved modules. monitor.ts links each step of a host to Host.tla. */
import { provedModule } from '../../../src/tla/index.js';
import type { KvTypes } from '../refinement/types.js';

const safety = { invariant: 'Inv', safety: 'Safety', refines: 'Refinement' };

/** Safety: the hosts refine one table. Liveness: a moving key arrives. Handover.tla is the base of that proof. */
export const proofs = [
  provedModule<KvTypes>(new URL('Host.tla', import.meta.url), safety),
  provedModule<KvTypes>(new URL('Handover.tla', import.meta.url), safety),
  provedModule<KvTypes>(new URL('LiveHandover.tla', import.meta.url), {
    spec: 'LiveSpec',
    invariant: 'LiveInv',
    liveness: 'Liveness',
  }),
];
