/** Says at a node's start whom each of its ports admits. */
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import type { Log } from '../../tools/status/events.js';
import type { TrustFlags } from './trust.js';

const anyone = 'anyone who can reach it';

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

const udpWords = ({ keys }: ClusterConfig): string => {
  if (keys === undefined) return anyone;
  if (keys.clients === undefined) return 'any client that has the public configuration, without a password';
  const administrators = counted(keys.administrators.keys.size, 'administrator key');
  const limited = keys.limits === undefined ? '' : `, and ${counted(keys.limits.size, 'limited key')}`;
  return `the nodes, ${administrators} and ${counted(keys.clients.size, 'client key')}${limited}`;
};

const gatewayWords = (authority: string | undefined, users?: ClusterConfig['users']): string => {
  const credentials = [
    ...(users === undefined ? [] : ['a password']),
    ...(authority === undefined ? [] : [`a certificate from ${authority}`]),
  ];
  if (credentials.length === 0) return anyone;
  return `${users === undefined ? 'clients' : counted(users.size, 'user')} with ${credentials.join(' and ')}`;
};

const httpWords = (authority: string | undefined, { tokens }: ClusterConfig): string => {
  if (tokens === undefined) return gatewayWords(authority);
  return `${counted(tokens.size, 'token')}${authority === undefined ? '' : `, with a certificate from ${authority}`}`;
};

/** Logs the `access` event. It is a warning if the file leaves the clients unstated, since some may be locked out. */
export const logAdmission = (config: ClusterConfig, flags: TrustFlags, log: Log): void => {
  const isUnstated = config.keys?.omitsClients === true;
  const sentences = [
    `The UDP port admits ${udpWords(config)}.`,
    flags.resp !== undefined && `The Redis port admits ${gatewayWords(flags.respCa, config.users)}.`,
    flags.etcd !== undefined && `The etcd port admits ${gatewayWords(flags.etcdCa)}.`,
    flags.http !== undefined && `The HTTP port admits ${httpWords(flags.httpCa, config)}.`,
    isUnstated &&
      `${flags.config} has no keys.clients, so all other UDP clients are refused. Under "keys", add "clients: { NAME: PUBLIC_KEY }" to admit some, "clients: any" to admit all, or "clients: {}" to confirm that there are none.`,
  ];
  log(isUnstated ? 'warn' : 'info', 'access', { message: sentences.filter(Boolean).join(' ') });
};
