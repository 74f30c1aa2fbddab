/** `serve --resp`: checks the gateway's flags, and opens its port. */

import type { Runner } from '../../define/define-system.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { type GatewayAddress, gatewayAddressOf } from '../../network/ports/address.js';
import { ClientMemory } from '../../network/ports/memory/client-memory.js';
import { SpareMemory } from '../../network/ports/memory/spare-memory.js';
import type { Handshake, TlsProtocol } from '../../network/ports/tls.js';
import { readFormerNames } from '../../operations/backup/former-names.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { memoryBudget, spareMeter } from '../../operations/config/memory-limit.js';
import { UsageError } from '../../platform/outcome.js';
import { packageVersion } from '../../platform/package-root.js';
import { reworded, usageErrorOf } from '../../platform/problem.js';
import type { RespPort } from '../../redis/server.js';
import type { RespOrder } from '../../redis/sharded/shards.js';
import { E } from '../../spec/prelude.js';
import { byteWords } from '../../tools/status/byte-words.js';
import type { Log } from '../../tools/status/events.js';
import type { LoadedCluster } from '../registry/cluster-config.js';
import { watchCertificateEnds } from './certificate-ends.js';
import { followCertificate } from './certificates.js';
import { connectionBudget, type Descriptors, lowLimitWarning } from './connection-budget.js';
import { listenAddress } from './host-names.js';
import { nodeEvents } from './process-log.js';
import { onReloaded } from './reloaded-config.js';

/** The flags of the gateway. */
export interface GatewayFlags {
  readonly resp?: string;
  readonly respTimeout?: number;
  readonly respOrder?: RespOrder;
  readonly respSplit?: boolean;
  readonly respWatchValues?: boolean;
  readonly respCert?: string;
  readonly respKey?: string;
  readonly respCa?: string;
}

/** The dependencies of a gateway's port. */
export interface GatewayPortParts {
  readonly loaded: LoadedCluster;
  readonly dataDir?: string | undefined;
  readonly runner: Runner;
  readonly descriptors: Descriptors;
  readonly log: Log;
  readonly onAnswered: (ms: number) => void;
}

/** A misconfigured client may reconnect without end, so each kind of mistake is logged once in this time. */
const repeatMs = 60_000;

/** `report`, but silent for a while after each call. */
export const throttled = (report: (detail: string) => void): ((detail: string) => void) => {
  let reportedMs = Number.NEGATIVE_INFINITY;
  return (detail) => {
    const nowMs = monotonicNowMs();
    if (nowMs - reportedMs < repeatMs) return;
    reportedMs = nowMs;
    report(detail);
  };
};

/** Logs that a gateway has closed a connection which held this many bytes. */
const evictionLog = (log: Log): ((bytes: number) => void) => {
  const limit = byteWords(memoryBudget().clientBytes);
  const report = throttled((held) => {
    const message = `closed a connection that held ${held}, because all clients together exceeded ${limit}: make clients read their replies and finish their requests, or give the node more memory`;
    log('warn', 'clientClosed', { message });
  });
  return (bytes) => report(byteWords(bytes));
};

/** The memory of a gateway's clients. Each connection counts as `connectionWeight` of the budget's connections. */
export const gatewayMemory = (log: Log, connectionWeight = 1): ClientMemory => {
  const { clientBytes, connections } = memoryBudget();
  const spare = new SpareMemory(spareMeter(), { clientBytes, connections: connections / connectionWeight });
  return new ClientMemory(clientBytes, evictionLog(log), spare);
};

/** Calls back when the node loses its quorum or its leader, and when it has both again. */
export const onCutOffChange = (listener: (isCutOff: boolean) => void): void => {
  let losses = 0;
  nodeEvents.subscribe(({ event }) => {
    if ((event === 'quorumLost' || event === 'leaderLost') && ++losses === 1) listener(true);
    if ((event === 'quorumBack' || event === 'leaderBack') && --losses === 0) listener(false);
  });
};

/** The list stays current: a node that joins a restored cluster gets the names only after its port has opened. */
const followFormerNames = (dataDir: string): readonly string[] => {
  const names = [...readFormerNames(dataDir)];
  nodeEvents.subscribe(({ event }) => {
    if (event === 'ready' && names.length === 0) names.push(...readFormerNames(dataDir));
  });
  return names;
};

const respAddress = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address === undefined) throw new UsageError(`--resp takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
  return address;
};

/** Throws a `UsageError` for the first flag that is given without the other one in its row. */
export const checkRequirements = (rows: readonly (readonly [string, unknown, string, unknown])[]): void => {
  for (const [flag, value, other, otherValue] of rows)
    if (value !== undefined && otherValue === undefined) throw new UsageError(`${flag} requires ${other}.`);
};

/** Throws a `UsageError` if the flags do not fit together. */
export const checkGatewayFlags = (flags: GatewayFlags): void => {
  const { resp, respTimeout, respOrder, respCert, respKey, respCa } = flags;
  if (resp !== undefined) respAddress(resp);
  checkRequirements([
    ['--resp-order', respOrder, '--resp', resp],
    ['--resp-split', flags.respSplit, '--resp', resp],
    ['--resp-watch-values', flags.respWatchValues, '--resp', resp],
    ['--resp-timeout', respTimeout, '--resp', resp],
    ['--resp-cert', respCert, '--resp', resp],
    ['--resp-cert', respCert, '--resp-key', respKey],
    ['--resp-key', respKey, '--resp-cert', respCert],
    ['--resp-ca', respCa, '--resp-cert', respCert],
  ]);
};

const tlsPort = { name: 'Redis', flag: '--resp', advice: 'pass --tls to redis-cli, or use a rediss:// URL' };

/** Sets up TLS for a port, if it has a certificate. Throws a `UsageError` for a bad file. */
export const handshakeOf = async (
  port: TlsProtocol & { readonly name: string; readonly flag: string },
  { cert, key, ca }: Readonly<Record<'cert' | 'key' | 'ca', string | undefined>>,
  config: ClusterConfig,
  log: Log,
): Promise<Handshake | undefined> => {
  if (cert === undefined || key === undefined) return undefined;
  const { gatewayTls } = await import('../../network/ports/tls.js');
  const files = {
    certificate: { flag: `${port.flag}-cert`, path: cert },
    key: { flag: `${port.flag}-key`, path: key },
    clientAuthorities: ca === undefined ? undefined : { flag: `${port.flag}-ca`, path: ca },
  };
  const onFailure = (reason: string): void =>
    log('warn', 'tls', { message: `a TLS handshake on the ${port.name} port failed: ${reason}` });
  const tls = gatewayTls(files, port, throttled(onFailure));
  if (E.isLeft(tls)) throw usageErrorOf(reworded(tls.left, (why) => `The gateway cannot start: ${why}.`));
  if (tls.right.warning !== undefined) log('warn', 'tls', { message: tls.right.warning });
  tls.right.setRules(config.certificates ?? {});
  onReloaded(({ certificates = {} }) => tls.right.setRules(certificates));
  followCertificate(port.name, tls.right.renewal, log);
  watchCertificateEnds(port.name, tls.right.renewal, log);
  return tls.right.handshake;
};

/** Opens the port of `--resp`, if that flag is given. Throws a `UsageError` if it cannot. */
export const openGatewayPort = async (flags: GatewayFlags, parts: GatewayPortParts): Promise<RespPort | undefined> => {
  if (flags.resp === undefined) return undefined;
  const { loaded, runner, descriptors, log, onAnswered } = parts;
  const { config, system } = loaded;
  const connectionsMax = connectionBudget(descriptors).gateway;
  const lowLimit = lowLimitWarning(descriptors);
  if (lowLimit !== undefined) log('warn', 'connectionLimit', { message: lowLimit, connectionsMax });
  const problem = system.gatewayProblem(config, runner);
  if (problem !== undefined) throw new UsageError(`The gateway cannot start: ${problem}.`);
  const handshake = await handshakeOf(
    tlsPort,
    { cert: flags.respCert, key: flags.respKey, ca: flags.respCa },
    config,
    log,
  );
  const listenAt = await listenAddress(respAddress(flags.resp), '--resp', log);
  const onHttp = throttled((address) => {
    const message = `closed the connection of ${address}, which sent an HTTP request to the Redis port`;
    log('warn', 'http', { message, address });
  });
  const { RespPort } = await import('../../redis/server.js');
  const { expiringHold } = await import('../../redis/held-commands.js');
  const { limitsWithin } = await import('../../redis/memory/limits.js');
  const memory = gatewayMemory(log);
  const limits = limitsWithin(memory);
  const { cluster, users } = config;
  const formerNames = parts.dataDir === undefined ? [] : followFormerNames(parts.dataDir);
  const options = {
    version: packageVersion(),
    cluster,
    formerNames,
    users,
    connectionsMax,
    handshake,
    onHttp,
    memory,
    hold: expiringHold(),
    scriptLimits: limits.scripts,
    order: flags.respOrder,
    relaxations: { splits: flags.respSplit, watchesValues: flags.respWatchValues },
    onAnswered,
  };
  const taken = await RespPort.take(listenAt, limits.connections, options);
  if (E.isLeft(taken)) throw usageErrorOf(reworded(taken.left, (why) => `The gateway cannot start: ${why}.`));
  onCutOffChange((isCutOff) => taken.right.quorumChanged(!isCutOff));
  onReloaded((next) => next.users && taken.right.setUsers(next.users));
  return taken.right;
};
