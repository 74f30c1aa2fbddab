/** Bugs in the client. The hosts are correct, so only client histories and liveness checks can find them. */
import { control, defaults, hunt, type KvHunt, type KvPlant } from './places.js';

const core = 'systems/ironkv/client/core.js';
const sessionWindow = 'src/client/session-window.js';

/**
 * Clusters whose clients are all gateways, with constant moves, long-lived connections, many requests in flight, and
 * enough room that sessions do not expire.
 */
const gateways = {
  ...hunt,
  steps: 1200,
  nodes: 2,
  faults: ['loss'],
  parameters: { sessionWindowMax: 16, sessionsMax: 64, sessionsAnnounced: 1 << 20 },
  systemOptions: {
    gatewayShare: 1,
    patientGateways: true,
    busyAdministrators: true,
    thinkMsMax: 5,
    habits: { users: 4, retryMs: 10, changeShare: 0 },
  },
} satisfies KvHunt;

/** As many Gets as Sets and nothing else, with fixed members and no client that invents sessions. */
const getsAndSets = { workload: 'gets and sets', changingShare: 0, attackedShare: 0 } satisfies KvHunt['systemOptions'];

/** Clusters of ordered sessions with many requests in flight. */
const inOrder = {
  parameters: { sessionWindowMax: 16, sessionsMax: 64 },
  systemOptions: { thinkMsMax: 5, habits: { ordered: true, window: 16, users: 4 } },
} satisfies Partial<KvHunt>;

/** The plants (injected bugs), ordered by ID. */
export const clientPlants: readonly KvPlant[] = [
  {
    id: 'KL1',
    title: 'the client reuses the seqno of an abandoned request',
    seenIn: 'folklore',
    planted: 'client',
    checks: ['LIN'],
    patches: [
      {
        file: core,
        find: 'for (const pending of due) this.#remove(pending.window, pending);',
        replace: `for (const pending of due) {
          this.#remove(pending.window, pending);
          pending.window.takeBack(pending.seqno);
        }`,
      },
      {
        file: sessionWindow,
        find: 'remove(request) {',
        replace: `takeBack(seqno) {
          if (this.#count > 0 || this.#next !== seqno + 1) return;
          this.#next = seqno;
          this.#floor = seqno;
        }
        remove(request) {`,
      },
    ],
    hunt: { ...hunt, systemOptions: { habits: { users: 1, timeoutMs: 50, unknownMax: 30 } } },
  },
  {
    id: 'KL2',
    title: 'the client accepts a reply that is meant for another session',
    seenIn: 'folklore',
    planted: 'client',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/ironkv/client/sessions.js',
        find: 'if (current !== undefined && sameSession(current.session, session)) return current;',
        replace: 'if (current !== undefined) return current;',
      },
    ],
    hunt,
  },
  {
    id: 'KL3',
    title: 'the client retries a request under a new seqno',
    seenIn: 'folklore',
    planted: 'client',
    checks: ['LIN'],
    patches: [
      {
        file: 'systems/ironkv/client/retries.js',
        find: 'for (const pending of again) send(pending.window, pending, targetOf(pending), nowMs);',
        replace: `for (const pending of again) {
          const { window } = pending;
          if (!window.full) { window.remove(pending); window.add(pending); }
          send(window, pending, targetOf(pending), nowMs);
        }`,
      },
    ],
    hunt,
  },
  {
    id: 'KL4',
    title: 'the client of an ordered session does not resend a request that was rejected as out of order',
    seenIn: 'folklore',
    planted: 'client',
    checks: ['LIVE'],
    patches: [{ file: core, find: 'this.#lane.backTo(pending.seqno);', replace: '' }],
    hunt: defaults,
  },
  {
    id: 'KL5',
    title:
      'a gateway sends writes after a read to its local host, although the read may have executed elsewhere and lost its reply',
    seenIn: "an earlier version of IronKV's gateway",
    planted: 'client; clusters with gateways only, Gets and Sets',
    checks: ['LIVE'],
    patches: [
      {
        file: core,
        find: 'if (host !== reliableHost) pending.maybeUnheard = true;',
        replace: 'pending.maybeUnheard = host !== reliableHost;',
      },
    ],
    // The bug shows in requests that are pending when the faults heal, so many short runs find it sooner.
    hunt: { ...gateways, runs: 600, steps: 300, systemOptions: { ...gateways.systemOptions, ...getsAndSets } },
  },
  {
    id: 'KL6',
    title: 'the client does not mark its ordered session as ordered',
    seenIn: 'folklore',
    planted: 'client; ordered sessions only, with many requests in flight',
    checks: ['LIN'],
    patches: [
      {
        file: core,
        find: "this.effects.send(target, { tag: 'request', session, seqno, floor, until, ordered, command })",
        replace: "this.effects.send(target, { tag: 'request', session, seqno, floor, until, ordered: false, command })",
      },
    ],
    hunt: { ...hunt, nodes: 2, ...inOrder },
  },
];

/** Controls: the same clusters as above, without a bug. */
export const clientControls: readonly KvPlant[] = [
  {
    id: 'KC5',
    title: 'an equivalent way for a gateway to note a possibly lost reply',
    seenIn: '',
    planted: 'client; clusters with gateways only',
    checks: [],
    patches: [
      {
        file: core,
        find: 'if (host !== reliableHost) pending.maybeUnheard = true;',
        replace: 'pending.maybeUnheard ||= !(host === reliableHost);',
      },
    ],
    hunt: { ...gateways, runs: control.runs },
  },
  {
    id: 'KC6',
    title: 'an equivalent way for a client to mark its session as ordered',
    seenIn: '',
    planted: 'client; ordered sessions only, with many requests in flight',
    checks: [],
    patches: [
      {
        file: core,
        find: "this.effects.send(target, { tag: 'request', session, seqno, floor, until, ordered, command })",
        replace:
          "this.effects.send(target, { tag: 'request', session, seqno, floor, until, ordered: !!ordered, command })",
      },
    ],
    hunt: { ...control, nodes: 2, ...inOrder },
  },
];
