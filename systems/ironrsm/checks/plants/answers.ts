/** Bugs in the replies that a replica sends without going through the log. */
import { counterOnly, defaults, hostFile, library, protocol, protocolFile, quick, type RsmPlant } from './places.js';

export const answerPlants: readonly RsmPlant[] = [
  {
    id: 'R69',
    title: "a request that reuses a seqno gets the other request's reply, because digests cover only a few bytes",
    seenIn: 'no known case; a risk when host, protocol and log fold share a digest',
    planted:
      'the request digest, which everything but one invariant shares; the counter, with a client that violates the rules',
    checks: ['INV'],
    patches: [
      {
        file: library('shared/requests'),
        find: 'Math.min(i + mixedBytesMax, length)',
        replace: 'Math.min(4 - (length % 2), length)',
      },
    ],
    hunt: { ...quick, systemOptions: { ...counterOnly, alwaysMisused: true } },
  },
  {
    id: 'R70',
    title: 'clients are redirected to the first replica instead of the leader',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [hostFile, protocol('proposer')].map((file) => ({
      file,
      find: "{ tag: 'redirect', view }",
      replace: "{ tag: 'redirect', view: { ...view, proposer: 0 } }",
    })),
    hunt: defaults,
  },
  {
    id: 'R78',
    title: 'a catch-up message has no size limit',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: library('protocol/transfer'), find: 'bytes > catchUpBytesMax * scale', replace: 'false' },
      { file: library('host/transfer'), find: 'bytes > catchUpBytesMax * scale', replace: 'false' },
    ],
    hunt: defaults,
  },
  {
    id: 'R79',
    title: 'a deposed leader still reports itself as the leader',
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
    hunt: defaults,
  },
  {
    id: 'R80',
    title: 'a request that is close to its deadline is rejected as expired',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['REF'],
    patches: [
      { file: library('protocol/admission'), find: 'if (until <= time)', replace: 'if (until <= time + 100)' },
      {
        file: library('host/executor'),
        find: 'else if (until <= this.time)',
        replace: 'else if (until <= this.time + 100)',
      },
    ],
    hunt: defaults,
  },
];
