/** The resources `detector` and `leader` (docs/pluscal.md). They share one instance, so they agree. */
import type { ResourceKind } from '../../shared/resource.js';
import { DetectorHost } from './host.js';
import { detectorModel } from './protocol.js';
import { type DetectorState, detectorSettings } from './settings.js';

export const detector: ResourceKind<DetectorState> = {
  names: ['detector', 'leader'],
  options: ['heartbeatMs', 'timeoutMs', 'candidates'],
  isPerNode: true,
  runsMacros: true,
  invariants: [
    {
      name: 'no running node is suspected',
      assumptions: ['perfect-detector', 'perfect-leader'],
      holds: (states) => states.every(({ wronglySuspected }) => wronglySuspected === 0),
    },
  ],
  create: (setup) => {
    const settings = detectorSettings(setup);
    return { host: (io) => new DetectorHost(settings, io), model: detectorModel(settings) };
  },
};
