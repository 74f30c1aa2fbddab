/** INFO, with the fields that monitors and clients parse. */
import { randomBytes } from 'node:crypto';
import { getHeapStatistics } from 'node:v8';
import { residentBytes } from '../platform/memory.js';
import { E } from '../spec/prelude.js';
import { type Args, lower } from './arguments.js';
import type { StoreAt } from './backing.js';
import type { ConnectionState } from './connection-state.js';
import { fillLines, hasFills } from './owner-fills.js';
import { type Reply, verbatim } from './resp-reply.js';
import type { KeyCounts } from './store.js';

/** The version of Redis that the gateway reports. */
export const redisVersion = '7.4.0';

type Lines = readonly (readonly [string, unknown])[];

/** Monitors recognize a restart by a new ID. */
const runId = randomBytes(20).toString('hex');

const humanBytes = (bytes: number): string => {
  const power = Math.floor(Math.log2(Math.max(1, bytes)) / 10);
  return power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${'BKMGTP'[power]}`;
};

const sized = (name: string, bytes: number): Lines => [
  [name, bytes],
  [`${name}_human`, humanBytes(bytes)],
];

/** The sections that need no request to the cluster, by their titles. */
const sections: Readonly<Record<string, (connection: ConnectionState) => Lines>> = {
  Server: ({ figures, address }) => [
    ['redis_version', redisVersion],
    ['redis_mode', 'standalone'],
    ['ironkeel_version', figures.serverVersion],
    ['process_id', process.pid],
    ['run_id', runId],
    ['tcp_port', address.port],
    ['uptime_in_seconds', Math.floor(process.uptime())],
    ['uptime_in_days', Math.floor(process.uptime() / 86_400)],
  ],
  Clients: ({ figures }) => [
    ['connected_clients', figures.connected],
    ['maxclients', figures.connectionsMax],
    ['blocked_clients', 0],
  ],
  Memory: ({ figures }) => {
    const { used_heap_size: heapUsed, external_memory: external } = getHeapStatistics();
    // Monitors compare these two, because Redis refuses writes when one reaches the other.
    const { usedBytes = heapUsed + external, limitBytes = 0 } = figures.quota?.() ?? {};
    return [
      ...sized('used_memory', usedBytes),
      ...sized('used_memory_rss', residentBytes()),
      ['mem_clients_normal', figures.heldBytes],
      ...sized('maxmemory', limitBytes),
      ['maxmemory_policy', 'noeviction'],
    ];
  },
  Persistence: (connection) => [['loading', E.isLeft(connection.store()) ? 1 : 0]],
  Stats: ({ figures }) => [
    ['total_connections_received', figures.connections],
    ['total_commands_processed', figures.commands],
    ['rejected_connections', figures.rejected],
    ['evicted_keys', 0],
  ],
  // Sentinel clients and proxies verify the role before they use a server.
  Replication: ({ figures }) => [
    ['role', figures.isCutOff ? 'slave' : 'master'],
    ...(figures.isCutOff ? [['master_link_status', 'down'] as const] : []),
    ['connected_slaves', 0],
  ],
  CPU: () => {
    const { system, user } = process.cpuUsage();
    return [
      ['used_cpu_sys', (system / 1e6).toFixed(6)],
      ['used_cpu_user', (user / 1e6).toFixed(6)],
    ];
  },
  Cluster: () => [['cluster_enabled', 0]],
};

const sectionText = (title: string, lines: Lines): string =>
  `# ${title}\r\n${lines.map(([key, value]) => `${key}:${value}\r\n`).join('')}`;

/** Monitors drop a line without all three fields. As in Redis, an `avg_ttl` of 0 means that there is no estimate. */
const keyspaceText = ({ keys, keysWithTtl }: KeyCounts): string =>
  sectionText('Keyspace', keys === 0 ? [] : [['db0', `keys=${keys},expires=${Math.min(keys, keysWithTtl)},avg_ttl=0`]]);

const countedKeyspace = async ({ store, session }: StoreAt): Promise<string> => {
  const [keys = 0, ofOwners] = await Promise.all([session.countKeys(), store.countKeysWithTtl?.()]);
  return keyspaceText({ keys, keysWithTtl: ofOwners ?? store.localCounts?.()?.keysWithTtl ?? 0 });
};

/** Clients send a plain INFO whenever they connect, so it never waits for the cluster. */
export const info = (args: Args, connection: ConnectionState): Reply | Promise<Reply> => {
  const wanted = args.map(lower);
  const wants = (name: string): boolean => wanted.some((word) => [name, 'all', 'everything'].includes(word));
  const hasDefaults = wanted.length === 0 || wants('default');
  const texts: (string | Promise<string>)[] = Object.entries(sections)
    .filter(([title]) => hasDefaults || wants(title.toLowerCase()))
    .map(([title, lines]) => sectionText(title, lines(connection)));
  const at = connection.store();
  if (E.isRight(at)) {
    const { store } = at.right;
    if (wants('shards') && hasFills(store))
      texts.push(store.fills().then((fills) => sectionText('Shards', fillLines(fills))));
    const local = hasDefaults ? store.localCounts?.() : undefined;
    if (wants('keyspace')) texts.push(countedKeyspace(at.right));
    else if (local !== undefined) texts.push(keyspaceText(local));
  }
  const replyWith = (all: readonly string[]): Reply => verbatim(all.join('\r\n'));
  return texts.every((text) => typeof text === 'string') ? replyWith(texts) : Promise.all(texts).then(replyWith);
};
