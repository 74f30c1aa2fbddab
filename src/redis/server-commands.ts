/** The Redis commands about the server. */

import { getHeapStatistics } from 'node:v8';
import { Budget } from '../key-value/budget.js';
import { eventLoop } from '../network/event-loop.js';
import { residentBytes } from '../platform/memory.js';
import { E } from '../spec/prelude.js';
import { type Args, int64Of, lower, notAnInteger, quoted } from './arguments.js';
import { type ConnectionCommand, type ConnectionState, helpOf, onceReady } from './connection-state.js';
import { costlyPattern, isMatch } from './glob.js';
import { fillLines, hasFills } from './owner-fills.js';
import { array, bulk, errorReply, integer, type Reply, verbatim } from './resp-reply.js';

/** The version of Redis whose commands and errors these are. */
export const redisVersion = '7.4.0';

/** The sections of INFO that need no request to the cluster. */
const sections: Readonly<Record<string, (connection: ConnectionState) => readonly (readonly [string, unknown])[]>> = {
  server: ({ figures, address }) => [
    ['redis_version', redisVersion],
    ['redis_mode', 'standalone'],
    ['ironkeel_version', figures.serverVersion],
    ['process_id', process.pid],
    ['tcp_port', address.port],
    ['uptime_in_seconds', Math.floor(process.uptime())],
  ],
  clients: ({ figures }) => [['connected_clients', figures.connected]],
  memory: ({ figures }) => {
    const { used_heap_size: heapUsed, external_memory: external } = getHeapStatistics();
    // Monitors compare these two, because Redis refuses writes when one reaches the other.
    const { usedBytes = heapUsed + external, limitBytes = 0 } = figures.quota?.() ?? {};
    return [
      ['used_memory', usedBytes],
      ['used_memory_rss', residentBytes()],
      ['mem_clients_normal', figures.heldBytes],
      ['maxmemory', limitBytes],
      ['maxmemory_policy', 'noeviction'],
    ];
  },
  persistence: (connection) => [['loading', E.isLeft(connection.store()) ? 1 : 0]],
  stats: ({ figures }) => [
    ['total_connections_received', figures.connections],
    ['total_commands_processed', figures.commands],
  ],
  // Sentinel clients and proxies verify the role before they use a server.
  replication: ({ figures }) => [
    ['role', figures.isCutOff ? 'slave' : 'master'],
    ['connected_slaves', 0],
  ],
};

const sectionText = (name: string, lines: readonly (readonly [string, unknown])[]): string =>
  `# ${name[0]?.toUpperCase()}${name.slice(1)}\r\n${lines.map(([key, value]) => `${key}:${value}\r\n`).join('')}`;

/** INFO. The default sections omit `shards` and `keyspace`, which need requests to the cluster. */
const info = (args: Args, connection: ConnectionState): Reply | Promise<Reply> => {
  const wanted = args.map(lower);
  const isWhole = wanted.length === 0 || wanted.some((word) => ['default', 'all', 'everything'].includes(word));
  const told = Object.entries(sections)
    .filter(([name]) => isWhole || wanted.includes(name))
    .map(([name, lines]) => sectionText(name, lines(connection)));
  const at = connection.store();
  if (E.isLeft(at)) return verbatim(told.join('\r\n'));
  const { store, session } = at.right;
  const wants = (name: string): boolean => wanted.some((word) => [name, 'all', 'everything'].includes(word));
  const asked: Promise<string>[] = [];
  if (wants('shards') && hasFills(store))
    asked.push(store.fills().then((fills) => sectionText('shards', fillLines(fills))));
  if (wants('keyspace'))
    asked.push(session.countKeys().then((keys) => sectionText('keyspace', keys ? [['db0', `keys=${keys}`]] : [])));
  const replyWith = (more: readonly string[]): Reply => verbatim([...told, ...more].join('\r\n'));
  return asked.length === 0 ? replyWith([]) : Promise.all(asked).then(replyWith);
};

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
