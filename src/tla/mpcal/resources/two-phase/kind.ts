/** The resource `shared` (docs/pluscal.md). One instance per node lets a label write several variables. */
import type { ResourceKind } from '../../shared/resource.js';
import { same } from '../../values/index.js';
import { SharedHost } from './host.js';
import { sharedModel } from './protocol.js';
import { type SharedState, sharedSettings } from './settings.js';

export const shared: ResourceKind<SharedState> = {
  names: ['shared'],
  options: ['resendMs'],
  isPerNode: true,
  runsMacros: true,
  invariants: [
    {
      name: 'at most one node may write the shared variables',
      holds: (states) => states.filter(({ phase }) => phase === 'holding').length <= 1,
    },
    {
      name: 'all readable replicas of the shared variables are equal',
      holds: (states) =>
        states
          .filter(({ votedFor }) => votedFor === 0)
          .every(({ values }, _, [first]) => same(values, first?.values ?? values)),
    },
  ],
  create: (setup) => {
    const settings = sharedSettings(setup);
    return { host: (io) => new SharedHost(settings, io), model: sharedModel(settings) };
  },
};
