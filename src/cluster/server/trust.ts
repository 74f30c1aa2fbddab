/** Refuses to start a node that would admit outsiders, unless `--trust-network` accepts that for the port. */
import { gatewayAddressOf } from '../../network/ports/address.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { isReachableByAll, nodeKeyFile } from '../../operations/config/key-file.js';
import { UsageError } from '../../platform/outcome.js';
import { addressOf, isLoopback } from '../../spec/endpoint.js';

const ports = ['nodes', 'resp', 'etcd', 'http'] as const;

/** A port that `--trust-network` can name. `nodes` is the UDP port. */
export type TrustedPort = (typeof ports)[number];

/** The flags that decide whom a node admits. */
export interface TrustFlags {
  readonly config: string;
  readonly node: string;
  readonly key?: string;
  readonly resp?: string;
  readonly respCa?: string;
  readonly respCert?: string;
  readonly respKey?: string;
  readonly etcd?: string;
  readonly etcdCa?: string;
  readonly etcdKey?: string;
  readonly http?: string;
  readonly httpCa?: string;
  readonly httpCert?: string;
  readonly httpKey?: string;
  readonly acceptReadableKey?: boolean;
  readonly trustNetwork?: boolean | readonly TrustedPort[];
}

/** A way in for an outsider. */
interface Exposure {
  readonly port: TrustedPort;
  readonly finding: string;
  readonly fix: string;
  readonly risk: string;
  /** Whether `--accept-readable-key` accepts it, which leaves the other checks of its port in force. */
  readonly isKeyFile?: boolean;
}

/** Parses the ports in `--trust-network=PORTS`, and adds it to that of an earlier such flag. */
export const trustedPortsIn = (text: string, earlier: TrustFlags['trustNetwork']): TrustFlags['trustNetwork'] => {
  const named = text.split(',').map((word) => {
    const port = ports.find((known) => known === word.trim());
    if (port !== undefined) return port;
    throw new UsageError(`--trust-network takes nodes, resp, etcd or http, separated by commas, not "${word}".`);
  });
  return earlier === true || [...(earlier || []), ...named];
};

/**
 * Returns a warning about the exposures that `--trust-network` accepts, or `undefined` if there are none. Throws a
 * `UsageError` that lists all others.
 */
export const trustedNetwork = (config: ClusterConfig, flags: TrustFlags): string | undefined => {
  const trusted = flags.trustNetwork === true ? ports : flags.trustNetwork || [];
  const exposures = [
    ...ofNodes(config, flags),
    ...ofRedis(config, flags),
    ...ofEtcd(config, flags),
    ...ofHttp(config, flags),
    ...ofKeyFiles(config, flags),
  ];
  const refused = exposures.filter(
    ({ port, isKeyFile }) => !trusted.includes(port) && !(isKeyFile && flags.acceptReadableKey),
  );
  if (refused.length > 0)
    throw new UsageError(
      ...refused.map(({ port, finding, fix, risk, isKeyFile }) => {
        const flag = isKeyFile ? '--accept-readable-key' : `--trust-network=${port}`;
        return `${finding}. ${fix}, or pass ${flag} to accept that ${risk}.`;
      }),
    );
  if (exposures.length === 0) return undefined;
  return `this node trusts its network: ${exposures.map(({ risk }) => risk).join('; ')}`;
};

/** The credential that an open port would bypass, as a clause; `undefined` if the node asks for none. */
const credentialOf = ({ users, tokens }: ClusterConfig, { respCa, etcdCa, httpCa }: TrustFlags): string | undefined => {
  if (users !== undefined) return 'Redis users need a password';
  if (respCa !== undefined) return 'Redis clients need a certificate';
  if (tokens !== undefined) return 'HTTP clients need a token';
  if (httpCa !== undefined) return 'HTTP clients need a certificate';
  return etcdCa === undefined ? undefined : 'etcd clients need a certificate';
};

/** Why a port without authentication is unsafe. On loopback, it is only if it bypasses another port's credential. */
const reasonOf = (hosts: readonly string[], credential: string | undefined): string | undefined => {
  const open = hosts.find((host) => !isLoopback(host));
  if (open !== undefined) return `and ${open} is not a loopback address`;
  return hosts.length === 0 || credential === undefined ? undefined : `although ${credential}`;
};

const hostsIn = (flag: string | undefined): readonly string[] => {
  const host = gatewayAddressOf(flag ?? '')?.host;
  return host === undefined ? [] : [host];
};

const ofNodes = (config: ClusterConfig, flags: TrustFlags): readonly Exposure[] => {
  const hosts = config.nodes.map(({ address }) => addressOf(address));
  const reason = reasonOf(hosts, credentialOf(config, flags));
  if (config.keys !== undefined || reason === undefined) return [];
  return [
    {
      port: 'nodes',
      finding: `${flags.config} has no node keys, ${reason}`,
      fix: 'Add "key: PUBLIC_KEY" from ironkeel keys new to every node and restart them all together (ironkeel config new writes keys for a new cluster)',
      risk: "anyone who can reach a node's UDP port can read and write all data, and stop the cluster",
    },
  ];
};

const ofRedis = (config: ClusterConfig, flags: TrustFlags): readonly Exposure[] => {
  const hasUsers = config.users !== undefined;
  if (hasUsers ? flags.respCert !== undefined : flags.respCa !== undefined) return [];
  const reason = reasonOf(hostsIn(flags.resp), hasUsers ? undefined : credentialOf(config, flags));
  if (reason === undefined) return [];
  return [
    hasUsers
      ? {
          port: 'resp',
          finding: `The Redis port has no TLS, ${reason}`,
          fix: 'Add --resp-cert FILE and --resp-key FILE',
          risk: 'passwords and data of Redis clients cross the network unencrypted',
        }
      : {
          port: 'resp',
          finding: `${flags.config} has no users, ${reason}`,
          fix: 'Add "users: { NAME: HASH }" with a hash from ironkeel keys password',
          risk: 'anyone who can reach the Redis port can read and write all data',
        },
  ];
};

const ofEtcd = (config: ClusterConfig, flags: TrustFlags): readonly Exposure[] => {
  const reason = reasonOf(hostsIn(flags.etcd), credentialOf(config, flags));
  if (flags.etcdCa !== undefined || reason === undefined) return [];
  return [
    {
      port: 'etcd',
      finding: `The etcd port has no authentication, ${reason}`,
      fix: 'Require client certificates with --etcd-cert, --etcd-key and --etcd-ca',
      risk: 'anyone who can reach the etcd port can read and write all data',
    },
  ];
};

const ofHttp = (config: ClusterConfig, flags: TrustFlags): readonly Exposure[] => {
  const hasTokens = config.tokens !== undefined;
  if (hasTokens ? flags.httpCert !== undefined : flags.httpCa !== undefined) return [];
  const reason = reasonOf(hostsIn(flags.http), hasTokens ? undefined : credentialOf(config, flags));
  if (reason === undefined) return [];
  return [
    hasTokens
      ? {
          port: 'http',
          finding: `The HTTP port has no TLS, ${reason}`,
          fix: 'Add --http-cert FILE and --http-key FILE',
          risk: 'tokens and data of HTTP clients cross the network unencrypted',
        }
      : {
          port: 'http',
          finding: `${flags.config} has no tokens, ${reason}`,
          fix: `Run ironkeel credential add token NAME --config ${flags.config}`,
          risk: 'anyone who can reach the HTTP port can send every request',
        },
  ];
};

const ofKeyFiles = ({ keys }: ClusterConfig, flags: TrustFlags): readonly Exposure[] => {
  const nodeKey = keys && (flags.key ?? nodeKeyFile(flags.config, flags.node));
  // Docker's secrets, and tools that issue certificates, protect the directory of a key instead of the file.
  const files = [
    { port: 'nodes', path: nodeKey },
    { port: 'resp', path: flags.respKey },
    { port: 'etcd', path: flags.etcdKey },
    { port: 'http', path: flags.httpKey },
  ] as const;
  return files
    .filter(({ path }) => path !== undefined && isReachableByAll(path))
    .map(({ port, path }) => ({
      port,
      isKeyFile: true,
      finding: `Every user of this machine can read the secret key in ${path}`,
      fix: `Run chmod 600 ${path} (for a mounted secret, set its mode to 0440)`,
      risk: `anyone who reads ${path} can pose as this node`,
    }));
};
