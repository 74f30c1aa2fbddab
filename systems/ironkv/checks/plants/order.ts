/** Bugs of order within a session: rule 10 of README.md, "request", written too loosely. */
import type { Patch } from '../../../../src/checks/plants/plant.js';
import { host, hostFile, hunt, type KvHunt, type KvPlant, protocol } from './places.js';

const inTurnOf = (isRead: string): string =>
  `(seqno >= next && (seqno === floor || seqno === next)) || (${isRead} && seqno + 1 === next)`;

/** Replaces rule 10 with `rule` in protocol and host, and keeps `next` from decreasing. */
const withRule = (rule: (isRead: string) => string): KvPlant['patches'] => [
  { file: protocol('requests'), find: inTurnOf('isRead(command)'), replace: rule('isRead(command)') },
  { file: hostFile, find: inTurnOf('isRead(command)'), replace: rule('isRead(command)') },
  {
    file: protocol('requests'),
    find: 'const next = ordered ? successor(seqno) : (entry?.next ?? 0);',
    replace: 'const next = Math.max(ordered ? successor(seqno) : 0, entry?.next ?? 0);',
  },
  {
    file: host('session-table'),
    find: 'if (next !== undefined) entry.next = next;',
    replace: 'if (next !== undefined) entry.next = Math.max(next, entry.next);',
  },
];

/** K19's patches to the protocol, which the model checker uses too. */
export const looseOrder: readonly Patch[] = withRule(() => 'seqno - floor <= 3').filter(
  ({ file }) => file === protocol('requests'),
);

/** Clusters with a faulty ordered client. A correct client sends nothing behind a read that it may retry. */
const misused = {
  parameters: { sessionWindowMax: 4 },
  systemOptions: { misuser: { ordered: true, requestsMax: 300 } },
} satisfies Partial<KvHunt>;

/** The plants (injected bugs), ordered by ID. */
export const orderPlants: readonly KvPlant[] = [
  {
    id: 'K19',
    title: 'an ordered request is executed although a few earlier ones were not',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: withRule(() => 'seqno - floor <= 3'),
    hunt,
  },
  {
    id: 'K20',
    title: 'any executed read can be repeated, not only the last',
    seenIn: 'folklore',
    planted: 'protocol and host; a client that violates the rules of ordered sessions',
    checks: ['INV'],
    patches: withRule(
      (isRead) => `(seqno >= next && (seqno === floor || seqno === next)) || (${isRead} && seqno < next)`,
    ),
    hunt: { ...hunt, nodes: 2, ...misused },
  },
];
