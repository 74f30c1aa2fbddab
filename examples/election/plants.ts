/** Two bugs that the host and the protocol share, so that the judge sees no difference. The monitor refuses both. */
import type { Plant } from 'ironkeel/checks';

const shared = {
  seenIn: 'README.md',
  planted: 'protocol and host',
  checks: ['REF'],
  hunt: { runs: 20, steps: 500, monitored: true },
} as const;

export const plants: readonly Plant[] = [
  {
    ...shared,
    id: 'minority',
    title: 'a candidate wins with one vote',
    patches: [
      { file: 'protocol.ts', find: 'Math.floor(s.nodes.length / 2)', replace: '0' },
      { file: 'host.ts', find: '(nodes.length >> 1) + 1', replace: '1' },
    ],
  },
  {
    ...shared,
    id: 'twice',
    title: 'a node votes twice in a term',
    patches: [
      { file: 'protocol.ts', find: 'term <= s.voted', replace: 'term < s.voted' },
      { file: 'host.ts', find: 'message.term > this.voted', replace: 'message.term >= this.voted' },
    ],
  },
];
