/** A host's health report, whether it runs the host code or the protocol. */

import type { Quota } from '../../../src/key-value/quota.js';
import type { NodeHealth } from '../../../src/refinement/health.js';
import type { HostState } from '../protocol/protocol.js';
import { type HostEntry, standings } from '../shared/messages.js';

/** The inputs of a health report, from either the host code or the protocol. */
export interface HealthParts {
  /** This host's index in `hosts`, or -1 until it has joined. */
  readonly index: number;
  readonly hosts: readonly HostEntry[];
  /** The entries of the delegation map. */
  readonly ranges: readonly { readonly host: number }[];
  readonly keys: number;
  readonly keysWithTtl: number;
  readonly sessions: number;
  readonly moves: number;
  readonly quota?: Quota | undefined;
  /** Counters that only the host code keeps. */
  readonly asked?: { readonly requests: number; readonly expired: number; readonly overQuota: number };
}

/** Builds a host's health report. */
export const healthFrom = ({
  index,
  hosts,
  ranges,
  keys,
  keysWithTtl,
  sessions,
  moves,
  quota,
  asked,
}: HealthParts): NodeHealth => ({
  members: hosts.filter(({ standing }) => standing !== 'left').map(({ address }) => address),
  removed: hosts.filter(({ standing }) => standing === 'left').map(({ address }) => address),
  // This sum grows with every membership change, because hosts are only appended and their status only advances.
  configuration: hosts.reduce((sum, { standing }) => sum + 1 + standings.indexOf(standing), 0),
  role: hosts[index]?.standing === 'leaving' ? 'leaving' : 'host',
  size: { value: keys, unit: 'keys' },
  memory: { ...quota, ...(asked && { refusals: asked.overQuota }) },
  // No reply is ever pending, because a host answers a request in the step that receives it.
  owed: 0,
  ...(asked && { sessionsMissed: asked.expired, requests: asked.requests }),
  figures: {
    ranges: [ranges.length, "Key ranges in this host's delegation map"],
    ranges_owned: [ranges.filter(({ host }) => host === index).length, 'Key ranges that this host owns'],
    keys: [keys, 'Keys that this host owns'],
    keys_with_ttl: [keysWithTtl, 'Keys with a TTL that this host owns'],
    sessions: [sessions, 'Client sessions with writes known to this host'],
    moves: [moves, 'Ranges that this host is transferring'],
    ...(asked && { requests_taken_total: [asked.requests, 'Requests for keys that this host owns'] as const }),
  },
});

/** A host's health report, from its protocol state. */
export const hostHealth = ({ index, roster, map, table, ends, sessions, moves, quota }: HostState): NodeHealth =>
  healthFrom({
    quota,
    keysWithTtl: ends.size,
    ...{ index, hosts: roster.hosts, ranges: map },
    ...{ keys: table.size, sessions: sessions.size, moves: moves.length },
  });
