/** Bugs in bounds and shared code. Host and protocol behave alike, so comparing them finds nothing. */
import { defaults, host, hostFile, library, protocol, quick, type RsmPlant } from './places.js';

export const boundPlants: readonly RsmPlant[] = [
  {
    id: 'R62',
    title: 'a lagging acceptor keeps its votes, although the leader is a whole log ahead',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: 'truncatedTo(a, opn - logLengthMax + 1)', replace: 'a' },
      {
        file: host('acceptor'),
        find: 'this.truncateTo(opn - this.#cluster.parameters.logLengthMax + 1);',
        replace: '',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R63',
    title: "a proposer's queue is unbounded, because it keeps requests that were already executed",
    seenIn: 'an earlier version of IronRSM',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('proposer'), find: '|| (mine && isQueueFull(s, r))', replace: '' },
      {
        file: hostFile,
        find: 'if (isMine && !this.proposer.hasRoomFor(request)) return;',
        replace: '',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R64',
    title: 'the bytes of a replaced vote still count, until the leader stops proposing',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('acceptor'), find: '- (room.votes.get(opn)?.batch.length ?? 0)', replace: '' },
      { file: host('acceptor'), find: '- (before === undefined ? 0 : before.batch.length)', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'R65',
    title: 'the last operation of a multi-operation request is skipped',
    seenIn: 'no known case; a risk when host and protocol share a parser',
    planted: 'the request parser, which protocol and host share',
    checks: ['INV', 'REF'],
    patches: [
      {
        file: library('shared/requests'),
        find: 'return at === bytes.length ? parts : [];',
        replace: 'return at === bytes.length ? parts.slice(0, Math.max(1, parts.length - 1)) : [];',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R75',
    title: 'the log of executed batches is limited by count but not by bytes',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: library('protocol/executor'), find: '|| (logBytes > retainBytesMax && draft.size > 0)', replace: '' },
      { file: library('host/executor'), find: '|| this.logBytes > retainBytesMax', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'R76',
    title: 'a learner keeps the votes of executed batches',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: protocol('execution'), find: 's.learner.slots.delete(opsComplete)', replace: 's.learner.slots' },
      { file: hostFile, find: 'this.learner.drop(opsComplete - 1);', replace: '' },
    ],
    hunt: defaults,
  },
  {
    id: 'R77',
    title: 'the retransmission timeout doubles without a limit',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('progress'),
        find: 'Math.min(2 * s.timers.retransmitMs, retransmitPeriodMsMax)',
        replace: '2 * s.timers.retransmitMs',
      },
      {
        file: host('progress'),
        find: 'Math.min(add(retransmitMs, retransmitMs), retransmitPeriodMsMax)',
        replace: 'add(retransmitMs, retransmitMs)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'R81',
    title: 'waiting requests are limited by count but not by bytes',
    seenIn: 'an earlier version of IronRSM',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: library('protocol/capacity'), find: 'bytesOf(s) >= heldBytesMax', replace: 'false' },
      { file: library('host/capacity'), find: 'bytes < heldBytesMax ||', replace: 'true ||' },
    ],
    hunt: {
      ...quick,
      parameters: { requestsHeldMax: 64, heldBytesMax: 64, requestBytesMax: 64, pipelineMax: 1, batchRequestsMax: 1 },
    },
  },
];
