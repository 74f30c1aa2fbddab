/** An injected bug that the host and the protocol share, so that only the timed invariant can catch it. */
import type { Plant } from 'ironkeel/checks';

export const plants: readonly Plant[] = [
  {
    id: 'margin',
    title: 'a worker leaves no margin for drift',
    seenIn: 'README.md',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: ['protocol.ts', 'host.ts'].map((file) => ({
      file,
      find: 'Math.floor(leaseMs * 0.85)',
      replace: 'leaseMs',
    })),
    hunt: { runs: 100, steps: 1000 },
  },
];
