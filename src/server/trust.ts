/** Requires `--trust-network` before a node accepts unauthenticated traffic on a non-loopback address. */
import { gatewayAddressOf } from '../ports/address.js';
import { addressOf, isLoopback } from '../spec/endpoint.js';
import { type ClusterConfig, isLocal } from '../system/config/cluster-file.js';
import { UsageError } from '../system/define/tools/outcome.js';

interface TrustFlags {
  readonly config: string;
  readonly resp?: string;
  readonly respCa?: string;
  readonly etcd?: string;
  readonly etcdCa?: string;
  readonly metrics?: string;
  readonly trustNetwork?: boolean;
}

const ofNodes = "anyone who can send packets from a node's address can modify or stop the cluster";
const ofGateway = 'anyone who can reach the Redis port can read and write all data';
const ofEtcd = 'anyone who can reach the etcd port can read and write all data';
const ofMetrics = "anyone who can reach the metrics port can read this node's status and peer list";

/** An unauthenticated endpoint, with its risk (`meaning`) and its fix (`mend`). */
interface Trust {
  readonly meaning: string;
  /** The missing protection and the exposed address. */
  readonly lack: string;
  readonly mend: string;
}

/**
 * Returns a warning about the node's exposed endpoints, or `undefined` if it has none. Throws a `UsageError` if it has
 * any and `--trust-network` was not given.
 */
export const trustedNetwork = (config: ClusterConfig, flags: TrustFlags): string | undefined => {
  const { trustNetwork = false } = flags;
  const trusts = trustsIn(config, flags);
  const [first] = trusts;
  if (first === undefined) return undefined;
  const meaning = trusts.map((trust) => trust.meaning).join('; ');
  if (trustNetwork) return `this node trusts its network: ${meaning}`;
  const { lack, mend } = first;
  throw new UsageError(
    `${lack} is not a loopback address. ${mend}, or pass --trust-network to accept that ${meaning}.`,
  );
};

/** The unauthenticated endpoints on non-loopback addresses. */
const trustsIn = (
  config: ClusterConfig,
  { config: file, resp, respCa, etcd, etcdCa, metrics }: TrustFlags,
): readonly Trust[] => {
  const trusts: Trust[] = [];
  const open = config.nodes.map(({ address }) => addressOf(address)).find((address) => !isLoopback(address));
  if (config.keys === undefined && !isLocal(config))
    trusts.push({
      meaning: ofNodes,
      lack: `${file} has no node keys, and ${open}`,
      mend: 'Generate keys with ironkeel keys new',
    });
  const gateway = publicHostIn(resp);
  if (config.users === undefined && respCa === undefined && gateway !== undefined)
    trusts.push({
      meaning: ofGateway,
      lack: `${file} has no users, and ${gateway}`,
      mend: 'Add users with passwords from ironkeel keys password',
    });
  const etcdHost = publicHostIn(etcd);
  if (etcdCa === undefined && etcdHost !== undefined)
    trusts.push({
      meaning: ofEtcd,
      lack: `The etcd port has no authentication, and ${etcdHost}`,
      mend: 'Require client certificates with --etcd-cert, --etcd-key and --etcd-ca',
    });
  const watched = publicHostIn(metrics);
  if (watched !== undefined)
    trusts.push({
      meaning: ofMetrics,
      lack: `The metrics port has no authentication, and ${watched}`,
      mend: 'Pass only a port to listen on 127.0.0.1',
    });
  return trusts;
};

const publicHostIn = (flag: string | undefined): string | undefined => {
  const host = gatewayAddressOf(flag ?? '')?.host;
  return host === undefined || isLoopback(host) ? undefined : host;
};
