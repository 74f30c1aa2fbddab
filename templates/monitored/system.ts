/** The whole system as one value. Ironkeel builds the nodes, the clients and all checks from it. */
import { defineSystem } from 'ironkeel';
import { api } from './api.js';
import { monitor } from './monitor.js';
import { protocol, schema } from './protocol.js';

export const system = defineSystem({
  nodes: [3, 7],
  api,
  protocol,
  schema,
  fixed: ['me', 'nodes'],
  monitor,
  // The import is dynamic, so that nodes do not load the TLA+ tools.
  proofs: async () => {
    const { provedModule } = await import('ironkeel/tla');
    return [provedModule(new URL('Booking.tla', import.meta.url), { invariant: 'Inv', safety: 'Safety' })];
  },
});
