/** Bugs of sessions: used without being announced, opened expired. */
import { control, host, hostFile, hunt, type KvHunt, type KvPlant, live, protocol } from './places.js';

/**
 * Clusters that are attacked without a pause, with blocks that nobody uses up and hosts that remember two sessions.
 * Commands are writes within the limits, since others are answered whatever their session.
 */
const attacked = {
  nodes: 2,
  parameters: { sessionsAnnounced: 1 << 20, sessionsMax: 2 },
  systemOptions: { attackedShare: 1, inventsHighest: true, workload: 'valid writes' },
} satisfies Partial<KvHunt>;

/** In the order of their numbers. */
export const sessionPlants: readonly KvPlant[] = [
  {
    id: 'K15',
    title: 'takes any session: one invented number expires all that its opener gives out later',
    seenIn: 'an earlier protocol of this store',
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
    title: 'an opener gives out numbers that it knows to be expired',
    seenIn: 'an earlier protocol of this store',
    planted: 'protocol and host; clusters under attack',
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
    title: 'an opener is never warned that its sessions expire elsewhere',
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
    hunt: live,
  },
  {
    id: 'K18',
    title: 'a bound grows and nobody is told',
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

/** The clusters of the bugs above, unharmed. */
export const sessionControls: readonly KvPlant[] = [
  {
    id: 'KC4',
    title: 'the same guard of announce, written otherwise, in clusters under attack',
    seenIn: '',
    planted: 'protocol and host; clusters under attack',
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
