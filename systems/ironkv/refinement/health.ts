/** What operators are told of a host of IronKV, whoever acts in it. */

import type { Quota } from '../../../src/key-value/quota.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import type { HostState } from '../protocol/protocol.js';
import { type HostEntry, standings } from '../shared/messages.js';

/** What a host's code and its protocol both know. */
export interface HealthParts {
  /** This host's among `hosts`; -1 until it has joined. */
  readonly index: number;
  readonly hosts: readonly HostEntry[];
  /** Which host owns the keys from a boundary on. */
  readonly ranges: readonly { readonly host: number }[];
  readonly keys: number;
  readonly sessions: number;
  readonly moves: number;
  readonly quota?: Quota | undefined;
  /** What the host code alone counts. */
  readonly asked?: { readonly requests: number; readonly expired: number };
}

/** How a host is. */
export const healthFrom = ({ index, hosts, ranges, keys, sessions, moves, quota, asked }: HealthParts): NodeHealth => ({
  members: hosts.filter(({ standing }) => standing !== 'left').map(({ address }) => address),
  removed: hosts.filter(({ standing }) => standing === 'left').map(({ address }) => address),
  // Hosts are only appended, and a host's standing only advances.
  configuration: hosts.reduce((sum, { standing }) => sum + 1 + standings.indexOf(standing), 0),
  role: hosts[index]?.standing === 'leaving' ? 'leaving' : 'host',
  size: { value: keys, unit: 'keys' },
  memory: quota ?? {},
  // Each request is answered in the step that takes it.
  owed: 0,
  ...(asked && { sessionsMissed: asked.expired, requests: asked.requests }),
  figures: {
    ranges: [ranges.length, "Key ranges in this host's delegation map"],
    ranges_owned: [ranges.filter(({ host }) => host === index).length, 'Key ranges that this host owns'],
    keys: [keys, 'Keys that this host owns'],
    sessions: [sessions, 'Client sessions with writes known to this host'],
    moves: [moves, 'Ranges that this host is transferring'],
    ...(asked && { requests_taken_total: [asked.requests, 'Requests for keys that this host owns'] as const }),
  },
});

/** How a host is, by its protocol. */
export const hostHealth = ({ index, roster, map, table, sessions, moves, quota }: HostState): NodeHealth =>
  healthFrom({
    quota,
    ...{ index, hosts: roster.hosts, ranges: map },
    ...{ keys: table.size, sessions: sessions.size, moves: moves.length },
  });
