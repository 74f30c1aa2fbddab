/** Bugs of what a replica answers without the log. */
import { counterOnly, host, hostFile, protocol, protocolFile, quick, type RsmPlant } from './places.js';

/** In the order of their numbers. */
export const answerPlants: readonly RsmPlant[] = [
  {
    id: 'R69',
    title: 'a request under a seqno that was used for another one gets the reply to that: digests are over a few bytes',
    seenIn: 'none known; a digest that host, protocol and the fold of the log share invites it',
    planted:
      'the digest of requests, which all but one invariant share; clusters of the counter with a client that breaks rules',
    checks: ['INV'],
    patches: [
      {
        file: 'systems/ironrsm/shared/requests.js',
        find: 'for (; i < length; i += 2) {',
        replace: 'for (; i + 2 <= Math.min(4, length); i += 2) {',
      },
    ],
    hunt: { ...quick, systemOptions: { ...counterOnly, alwaysMisused: true } },
  },
  {
    id: 'R70',
    title: 'clients are sent to the first replica, whoever leads',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [hostFile, protocol('proposer')].map((file) => ({
      file,
      find: "{ tag: 'redirect', view }",
      replace: "{ tag: 'redirect', view: { ...view, proposer: 0 } }",
    })),
    hunt: quick,
  },
  {
    id: 'R78',
    title: 'a catch-up brings any number of bytes in one message',
    seenIn: 'folklore',
    planted: 'protocol and host; a long log, and few bytes for a catch-up',
    checks: ['INV'],
    patches: [
      { file: protocol('transfer'), find: 'bytes > catchUpBytesMax', replace: 'false' },
      { file: host('transfer'), find: 'bytes > catchUpBytesMax', replace: 'false' },
    ],
    hunt: {
      ...quick,
      parameters: { catchUpBytesMax: 200, catchUpOpsMax: 64, retainOpsMax: 1024, retainBytesMax: 1 << 25 },
    },
  },
  {
    id: 'R79',
    title: 'a leader that was deposed goes on telling operators that it leads',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocolFile, find: 'leading: isLeading(s)', replace: "leading: s.proposer.phase === 'phase2'" },
      {
        file: hostFile,
        find: 'leading: this.proposer.leading()',
        replace: "leading: this.proposer.phase === 'phase2'",
      },
    ],
    hunt: quick,
  },
  {
    id: 'R80',
    title: 'a request that has little time left is refused as too late',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: protocol('proposer'), find: 'if (until <= time)', replace: 'if (until <= time + 100)' },
      { file: host('executor'), find: 'else if (until <= this.time)', replace: 'else if (until <= this.time + 100)' },
    ],
    hunt: quick,
  },
];
