/** Session bugs: using unannounced sessions, and opening expired ones. */
import { control, defaults, host, hostFile, hunt, type KvHunt, type KvPlant, live, protocol } from './places.js';

/**
 * Clusters that always have a session forger, with very large announced blocks and room for two sessions per host.
 * Ordinary clients send only valid writes, because other requests may be answered regardless of their session.
 */
const attacked = {
  nodes: 2,
  parameters: { sessionsAnnounced: 1 << 20, sessionsMax: 2 },
  systemOptions: { attackedShare: 1, inventsHighest: true, workload: 'valid writes' },
} satisfies Partial<KvHunt>;

/** The plants (injected bugs), ordered by ID. */
export const sessionPlants: readonly KvPlant[] = [
  {
    id: 'K15',
    title: 'any session ID is accepted, so one forged ID expires all later sessions of its opener',
    seenIn: 'an earlier version of IronKV',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      {
        file: protocol('requests'),
        find: 'if (entry === undefined && !isAnnounced(s, m.session))',
        replace: 'if (false)',
      },
      {
        file: hostFile,
        find: 'else if (entry === undefined && !this.#sessions.isAnnounced(session)) {',
        replace: 'else if (false) {',
      },
    ],
    hunt,
  },
  {
    id: 'K16',
    title: 'an opener issues session IDs that it knows to be expired',
    seenIn: 'an earlier version of IronKV',
    planted: 'protocol and host; clients that forge session IDs',
    checks: ['LIVE'],
    patches: [
      {
        file: protocol('announcements'),
        find: 'return horizon <= index ? counts.opened : Math.max(counts.opened, Math.ceil((horizon - index) / hostsMax));',
        replace: 'return counts.opened;',
      },
      {
        file: host('session-table'),
        find: 'let count = Math.max(this.opened, Math.floor(horizon / hostsMax)); if (count * hostsMax + myIndex < horizon)',
        replace: 'let count = this.opened; if (false)',
      },
    ],
    hunt: { ...live, ...attacked },
  },
  {
    id: 'K17',
    title: 'an opener is never warned that its sessions are expiring on other hosts',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      { file: protocol('announcements'), find: 'announced < bound || warned < horizon', replace: 'announced < bound' },
      {
        file: host('announcer'),
        find: 'if (peer.announced >= bound && peer.warned >= horizon)',
        replace: 'if (peer.announced >= bound)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'K18',
    title: 'a raised bound is not announced',
    seenIn: 'folklore',
    planted: 'protocol and host',
    checks: ['LIVE'],
    patches: [
      { file: protocol('announcements'), find: 'announced < bound || warned < horizon', replace: 'warned < horizon' },
      {
        file: host('announcer'),
        find: 'if (peer.announced >= bound && peer.warned >= horizon)',
        replace: 'if (peer.warned >= horizon)',
      },
    ],
    hunt: live,
  },
];

/** Controls: the same clusters as above, without a bug. */
export const sessionControls: readonly KvPlant[] = [
  {
    id: 'KC4',
    title: 'an equivalent guard for announce, with clients that forge session IDs',
    seenIn: '',
    planted: 'protocol and host; clients that forge session IDs',
    checks: [],
    patches: [
      {
        file: protocol('announcements'),
        find: 'announced < bound || warned < horizon',
        replace: '!(announced >= bound && warned >= horizon)',
      },
      {
        file: host('announcer'),
        find: 'if (peer.announced >= bound && peer.warned >= horizon)',
        replace: 'if (!(peer.announced < bound || peer.warned < horizon))',
      },
    ],
    hunt: { ...control, ...attacked },
  },
];
