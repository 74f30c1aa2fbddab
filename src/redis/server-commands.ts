/** The Redis commands about the server. */

import { Budget } from '../key-value/budget.js';
import { eventLoop } from '../network/event-loop.js';
import { type Args, int64Of, lower, notAnInteger, quoted } from './arguments.js';
import { type ConnectionCommand, type ConnectionState, helpOf, onceReady } from './connection-state.js';
import { costlyPattern, isMatch } from './glob.js';
import { info } from './info.js';
import { array, bulk, errorReply, integer, type Reply } from './resp-reply.js';

/** The settings that clients read with CONFIG GET when they connect. */
const settingsOf = ({ figures }: ConnectionState): readonly (readonly [string, string])[] => [
  ['save', ''],
  ['appendonly', 'no'],
  ['maxmemory', String(figures.quota?.()?.limitBytes ?? 0)],
  ['maxmemory-policy', 'noeviction'],
  ['databases', '1'],
];

const configSubcommands = new Map(Object.entries({ get: -3, help: 2 }));

const config = ([subcommand, ...patterns]: Args, connection: ConnectionState): Reply => {
  if (lower(subcommand) === 'help') return helpOf('CONFIG', configSubcommands);
  const budget = new Budget();
  const lowered = patterns.map(lower);
  const pairs = settingsOf(connection).flatMap(([name, value]): (readonly [Reply, Reply])[] => {
    const pattern = patterns[lowered.findIndex((one) => isMatch(one, name, budget))];
    if (pattern === undefined) return [];
    // Redis repeats an exact name as the client spelled it.
    return [[bulk(lower(pattern) === name ? quoted(pattern) : name), bulk(value)]];
  });
  return budget.isExceeded ? costlyPattern : { tag: 'map', pairs };
};

/** Returns at once: the store replicates a write before it acknowledges it, and has no Redis replicas to count. */
const wait = ([replicas, timeout]: Args): Reply => {
  if (int64Of(replicas) === undefined) return notAnInteger;
  const timeoutMs = int64Of(timeout);
  if (timeoutMs === undefined) return errorReply('ERR timeout is not an integer or out of range');
  return timeoutMs < 0n ? errorReply('ERR timeout is negative') : integer(0);
};

/** Without a quorum, the reply is that of a Redis replica that has no link to its master. */
const role = (_args: Args, { figures }: ConnectionState): Reply =>
  figures.isCutOff
    ? array([bulk('slave'), bulk('?'), integer(0), bulk('connect'), integer(-1)])
    : array([bulk('master'), integer(0), array([])]);

const noCluster = errorReply('ERR This instance has cluster support disabled');

/** By name, in lower case. */
export const serverCommands: Readonly<Record<string, ConnectionCommand>> = {
  config: { arity: -2, subcommands: configSubcommands, run: config },
  info: { arity: -1, run: info },
  role: { arity: 1, run: role },
  cluster: { arity: -2, run: () => noCluster },
  readonly: { arity: 1, run: () => noCluster },
  readwrite: { arity: 1, run: () => noCluster },
  wait: { arity: 3, run: onceReady(wait) },
  time: {
    arity: 1,
    run: () => {
      const nowMs = eventLoop.dateMs();
      return array([bulk(String(Math.floor(nowMs / 1000))), bulk(String((nowMs % 1000) * 1000))]);
    },
  },
};
