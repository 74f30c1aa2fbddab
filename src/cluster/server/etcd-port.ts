/** `serve --etcd`: checks the flags, and opens the port. */

import type { EtcdPort } from '../../etcd/server/port.js';
import { type GatewayAddress, gatewayAddressOf } from '../../network/ports/address.js';
import { defaultStoreBytes } from '../../operations/config/memory-limit.js';
import { UsageError } from '../../platform/outcome.js';
import { osProblem, usageErrorOf } from '../../platform/problem.js';
import { measuredVersion } from '../../replication/shared/measured-time.js';
import { addressOf, type EndPoint } from '../../spec/endpoint.js';
import type { Log } from '../../tools/status/events.js';
import { connectionBudget } from './connection-budget.js';
import { checkClientUrls, retentionOf } from './etcd-settings.js';
import {
  checkRequirements,
  type GatewayPortParts,
  gatewayMemory,
  handshakeOf,
  onCutOffChange,
  throttled,
} from './gateway-port.js';
import { listenAddress } from './host-names.js';

/** The flags that concern the etcd gateway. */
export interface EtcdFlags {
  readonly etcd?: string;
  readonly etcdCert?: string;
  readonly etcdKey?: string;
  readonly etcdCa?: string;
  readonly etcdAdvertiseClientUrls?: string;
  readonly etcdAutoCompactionMode?: string;
  readonly etcdAutoCompactionRetention?: string;
  readonly holdVersion?: number;
  readonly maxMemory?: number;
}

const etcdAddress = (text: string): GatewayAddress => {
  const address = gatewayAddressOf(text);
  if (address === undefined) throw new UsageError(`--etcd takes PORT, HOST:PORT or [IPV6]:PORT, not "${text}".`);
  return address;
};

/** Throws a `UsageError` if the flags do not fit together. */
export const checkEtcdFlags = (flags: EtcdFlags): void => {
  const { etcd, etcdCert, etcdKey, etcdCa, etcdAdvertiseClientUrls: urls } = flags;
  const { etcdAutoCompactionMode: mode, etcdAutoCompactionRetention: retention } = flags;
  if (etcd !== undefined) etcdAddress(etcd);
  if (urls !== undefined) checkClientUrls(urls);
  retentionOf(mode, retention);
  checkRequirements([
    ['--etcd-advertise-client-urls', urls, '--etcd', etcd],
    ['--etcd-auto-compaction-retention', retention, '--etcd', etcd],
    ['--etcd-auto-compaction-mode', mode, '--etcd-auto-compaction-retention', retention],
    ['--etcd-cert', etcdCert, '--etcd', etcd],
    ['--etcd-cert', etcdCert, '--etcd-key', etcdKey],
    ['--etcd-key', etcdKey, '--etcd-cert', etcdCert],
    ['--etcd-ca', etcdCa, '--etcd-cert', etcdCert],
  ]);
};

/** gRPC clients offer only h2. Probes offer both protocols, and must get the first. */
const tlsPort = {
  name: 'etcd',
  flag: '--etcd',
  advice: 'use an https:// endpoint',
  protocols: ['http/1.1', 'h2'],
  limitsClients: true,
};

/** Leases need this protocol version even while a member is down, and no earlier build has the application etcd. */
export const versionMinOf = (application: string | undefined): number | undefined =>
  application === 'etcd' ? measuredVersion : undefined;

/** Such a client retries without end, so the cause is logged once. */
const invalidHeadersLog = (log: Log): (() => void) => {
  let isLogged = false;
  return () => {
    const message =
      "the etcd port refused a request with invalid HTTP/2 headers. etcd's Go client 3.5.0, as in CoreDNS 1.8.4, sends such an :authority: upgrade the client";
    if (!isLogged) log('warn', 'invalidHeaders', { message });
    isLogged = true;
  };
};

/** Opens the port of `--etcd` for the node at `me`, if that flag is given. Throws a `UsageError` if it cannot. */
export const openEtcdPort = async (
  flags: EtcdFlags,
  { loaded: { config }, descriptors, log, onAnswered }: GatewayPortParts,
  me: EndPoint,
): Promise<EtcdPort | undefined> => {
  if (config.application === 'etcd' && (flags.holdVersion ?? Infinity) < measuredVersion)
    throw new UsageError(
      `The leases of the application etcd need protocol version ${measuredVersion}. Raise or remove --hold-version.`,
    );
  if (flags.etcd === undefined) return undefined;
  if (config.application !== 'etcd')
    throw new UsageError('--etcd requires "application: etcd" in the cluster configuration, with IronRSM or Raft.');
  const handshake = await handshakeOf(
    tlsPort,
    { cert: flags.etcdCert, key: flags.etcdKey, ca: flags.etcdCa },
    config,
    log,
  );
  const written = etcdAddress(flags.etcd);
  const address = await listenAddress(written, '--etcd', log);
  const host = ['0.0.0.0', '::'].includes(written.host) ? addressOf(me) : written.host;
  const { EtcdPort } = await import('../../etcd/server/port.js');
  const connectionsMax = connectionBudget(descriptors).gateway;
  const port = new EtcdPort({
    cluster: config.cluster,
    me,
    storeBytesMax: flags.maxMemory ?? defaultStoreBytes(config.application),
    nameOf: (member) => config.nodes.find((node) => node.address === member)?.id ?? member,
    advertisedHost: host.includes(':') ? `[${host}]` : host,
    advertisedUrls: flags.etcdAdvertiseClientUrls,
    retention: retentionOf(flags.etcdAutoCompactionMode, flags.etcdAutoCompactionRetention),
    connectionsMax,
    // An HTTP/2 session takes several times the memory of a Redis connection.
    memory: gatewayMemory(log, 2),
    handshake,
    onInvalidHeaders: invalidHeadersLog(log),
    onAnswered,
  });
  const onError = throttled((reason) => {
    const message = `the etcd port could not accept a connection: ${reason}`;
    log('warn', 'connectionLimit', { message, connectionsMax });
  });
  await port
    .listen(address, ({ message }) => onError(message))
    .catch(({ code }: NodeJS.ErrnoException) => {
      const message = `The gateway cannot listen on ${flags.etcd} (${code}). Choose another address with --etcd.`;
      throw usageErrorOf(osProblem({ code }, message));
    });
  onCutOffChange((isCutOff) => port.setCutOff(isCutOff));
  return port;
};
