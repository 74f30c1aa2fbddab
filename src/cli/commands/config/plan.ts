/** Turns the arguments of `config new` into the nodes, groups and administrators of a cluster. */

import { nameText } from '../../../operations/config/schema.js';
import { UsageError } from '../../../platform/outcome.js';
import {
  addressOf,
  type EndPoint,
  isHostName,
  isLoopback,
  joinAddress,
  parseAddress,
  parseEndPoint,
} from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { type Deployment, type Gateway, type Platform, usualPorts } from './deployment.js';

/** A node of a new configuration. */
export interface PlannedNode {
  readonly id: string;
  readonly address: EndPoint;
  readonly group?: string;
}

/** Parses `ID=HOST:PORT`, or `ID=HOST` for port 7001. */
export const nodeIn = (word: string): PlannedNode => {
  const [, id, written] = /^([^=]*)=(.+)$/s.exec(word) ?? [];
  if (id === undefined || written === undefined)
    throw new UsageError(`"${word}" is not a node. Write ID=HOST:PORT, such as a=db1:7001.`);
  if (!nameText.is(id) || /^[.-]/.test(id))
    throw new UsageError(`The ID in "${word}" must have 1 to 64 letters, digits, "_", or inner "-" or ".".`);
  const address = parseEndPoint(/^([^:]+|\[.*\])$/.test(written) ? `${written}:${usualPorts.peer}` : written);
  if (E.isLeft(address)) throw new UsageError(`The address of node ${id} is not valid: ${address.left}.`);
  return { id, address: address.right };
};

/** Parses a value of `--tls-name`, and adds it to the earlier ones. */
export const tlsNamesIn = (text: string, earlier: readonly string[] = []): readonly string[] => {
  const host = parseAddress(text);
  if (E.isLeft(host)) throw new UsageError(`--tls-name takes a host name or an IP address, not "${text}".`);
  return [...earlier, host.right];
};

/** The name of a gateway's service on Kubernetes. */
export const serviceNameOf = (gateway: Gateway): string => ({ resp: 'redis', etcd: 'etcd', http: 'https' })[gateway];

/** The domain of a cluster's services on Kubernetes. */
export const serviceDomainOf = (cluster: string): string => `${cluster}.svc.cluster.local`;

/** The node that runs in the pod `id`. */
export const podNode = (namespace: string, id: string): PlannedNode =>
  nodeIn(`${id}=${id}.peers.${serviceDomainOf(namespace)}`);

const pods = (cluster: string, count: number): readonly PlannedNode[] => {
  if (!/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(cluster))
    throw new UsageError(
      `"${cluster}" cannot name a Kubernetes namespace. Use lowercase letters, digits and inner "-".`,
    );
  const ids = Array.from({ length: count }, (_, i) => `ironkeel-${i}`);
  return ids.map((id) => podNode(cluster, id));
};

/** Throws a `UsageError` unless each node can be a service of Docker Compose. */
export const assertContainers = (nodes: readonly PlannedNode[]): void => {
  const hosts = ['admin', 'backup', ...nodes.map(({ address }) => addressOf(address))];
  const unfit = hosts.find((host, i) => !isHostName(host) || isLoopback(host) || hosts.indexOf(host) < i);
  if (unfit !== undefined)
    throw new UsageError(`Each container needs a host name of its own, and ${unfit} is not one. Write a=a:7001.`);
};

const containers = (given: readonly PlannedNode[], count: number): readonly PlannedNode[] => {
  const ids = Array.from({ length: count }, (_, i) => String.fromCharCode('a'.charCodeAt(0) + i));
  assertContainers(given);
  return given.length > 0 ? given : ids.map((id) => nodeIn(`${id}=${id}`));
};

/** The nodes of `words`. Containers need none, and Kubernetes names its pods itself. */
export const nodesOf = (
  cluster: string,
  words: readonly string[],
  platform: Platform,
  replicas: number | undefined,
): readonly PlannedNode[] => {
  const given = words.map(nodeIn);
  if (replicas !== undefined && (given.length > 0 || platform === 'machines'))
    throw new UsageError('--replicas requires --kubernetes or --compose, and replaces the list of nodes.');
  const repeated = given.find(({ id }, i) => given.findIndex((other) => other.id === id) < i);
  if (repeated !== undefined) throw new UsageError(`The ID ${repeated.id} is given twice. Give each node its own.`);
  const count = given.length || (replicas ?? 3);
  if (platform === 'kubernetes') return pods(cluster, count);
  if (platform === 'compose') return containers(given, count);
  if (given.length > 0) return given;
  throw new UsageError(`List the nodes, as in: ironkeel config new ${cluster} a=db1:7001 b=db2:7001 c=db3:7001`);
};

/** Forms groups of three neighbors in the list. The nodes that remain join the last group. */
export const inGroups = (nodes: readonly PlannedNode[]): readonly PlannedNode[] => {
  const groups = Math.max(1, Math.floor(nodes.length / 3));
  return nodes.map((node, i) => ({ ...node, group: `g${Math.min(groups, Math.floor(i / 3) + 1)}` }));
};

/** An address for admin commands on `host`, which none of `nodes` has. */
export const administratorOn = (host: string, nodes: readonly PlannedNode[]): string => {
  let port: number = usualPorts.administrator;
  while (nodes.some(({ address }) => address === joinAddress(host, port))) port++;
  return joinAddress(host, port);
};

/** The admin container, or else each node's machine, so that admin commands still work after the loss of one. */
export const administratorsOf = (deployment: Deployment, nodes: readonly PlannedNode[]): readonly string[] => {
  if (deployment.platform === 'compose') return [administratorOn('admin', nodes)];
  if (deployment.platform === 'kubernetes')
    return [administratorOn(`admin-0.admin.${serviceDomainOf(deployment.namespace)}`, nodes)];
  return [...new Set(nodes.map(({ address }) => addressOf(address)))].map((host) => administratorOn(host, nodes));
};

/** A node's line in the configuration. */
export const entryOf = ({ id, address, group }: PlannedNode, key: string, joined = false): string => {
  const fields = [`id: ${id}`, `address: "${address}"`, group && `group: ${group}`, joined && 'joined: true'];
  return `{ ${[...fields, `key: "${key}"`].filter(Boolean).join(', ')} }`;
};
