/** The commands that the `config` commands print, from the files to the first write. */

import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { conclude, exitCodes } from '../../../platform/outcome.js';
import { shellWord } from '../../../platform/text/quote.js';
import { addressOf, isLoopback, joinAddress } from '../../../spec/endpoint.js';
import { gatewayFlags, mountedConfig } from './container-commands.js';
import { pemFilesOf } from './credentials.js';
import { type Deployment, type Gateway, gatewayPorts, usualPorts } from './deployment.js';
import type { FileChanges } from './file-changes.js';
import type { PlannedNode } from './plan.js';

/** A cluster and its deployment. */
export interface Plan {
  readonly deployment: Deployment;
  readonly nodes: readonly PlannedNode[];
  readonly gateway: Gateway | undefined;
}

const hostOf = ({ address }: PlannedNode): string => addressOf(address);

const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host);

/** Prints `lines`, or for `--json` the indented ones as `commands`, and concludes the command. */
export const printSteps = (
  command: string,
  lines: readonly string[],
  { json = false }: { readonly json?: boolean },
  fields: object,
): void => {
  if (!json) process.stdout.write(`${lines.join('\n')}\n`);
  const commands = lines.filter((line) => line.startsWith(' ')).map((line) => line.trim());
  conclude({ command, exitCode: exitCodes.ok, json, fields: { ...fields, commands } });
};

/** The command that runs `node`. Nodes that share a machine get consecutive ports. */
export const serveCommand = ({ deployment, nodes, gateway }: Plan, node: PlannedNode): string => {
  const host = hostOf(node);
  const offset = nodes.filter((other) => hostOf(other) === host).indexOf(node);
  const everywhere = host.includes(':') ? '::' : '0.0.0.0';
  const listen = (port: number): string => joinAddress(isLoopback(host) ? host : everywhere, port + offset);
  const tls = { ...pemFilesOf(node.id), ca: 'ca.pem' };
  const flags = gateway === undefined ? [] : gatewayFlags(gateway, listen(gatewayPorts[gateway]), tls).flat();
  const words = [...flags, '--metrics', listen(usualPorts.metrics)];
  return `ironkeel serve --config ${deployment.config} --node ${node.id} ${words.join(' ')}`;
};

/** The files that the machine of node `id` needs, besides the configuration. */
export const filesOfNode = (id: string, gateway: Gateway | undefined): readonly string[] => [
  `${id}.key`,
  ...(gateway === undefined ? [] : Object.values(pemFilesOf(id))),
  ...(gateway === 'etcd' ? ['ca.pem'] : []),
];

/** The command line that runs `ironkeel WORDS` as an administrator. */
export const adminCommand = (deployment: Deployment, words: string): string => {
  if (deployment.platform === 'compose') return `docker compose exec admin ironkeel ${words}`;
  if (deployment.platform === 'kubernetes')
    return `kubectl -n ${deployment.namespace} exec admin-0 -- ironkeel ${words}`;
  return `ironkeel ${words} --config ${deployment.config} --key admin.key`;
};

/** Delivers the generated files to Kubernetes. */
export const kubectlApply = 'kubectl apply -f kubernetes-secrets.yaml -f kubernetes.yaml';

/** The command that starts new containers. It also restarts those whose settings have changed. */
export const startCommand = ({ platform }: Deployment): string =>
  platform === 'compose' ? 'docker compose up --detach --remove-orphans' : kubectlApply;

/** Recreates the changed nodes in turn, and fails at one that is not ready. A plain `up` would stop all at once. */
export const rollingUpdate = (deployment: Extract<Deployment, { platform: 'compose' }>): string => {
  const ids = deployment.nodes.map(({ id }) => id).join(' ');
  return `(for node in ${ids}; do docker compose up --detach --wait $node || exit; done)`;
};

/** How often a pod is asked for its configuration, 5 s apart. A ConfigMap usually arrives within two minutes. */
const podTriesMax = 60;

/** The lines that deliver a changed configuration or certificate to the nodes, and make them reload it. */
export const applySteps = (deployment: Deployment, files: FileChanges): readonly string[] => {
  if (deployment.platform === 'machines')
    return [`Copy ${deployment.config} to every machine, and send each node SIGHUP (systemctl reload under systemd).`];
  const ids = deployment.nodes.map(({ id }) => id).join(' ');
  // After "docker compose kill", Docker would no longer restart the container.
  if (deployment.platform === 'compose')
    return ['Reload the nodes:', `  for node in ${ids}; do docker compose exec $node sh -c 'kill -HUP 1'; done`];
  const exec = `kubectl -n ${deployment.namespace} exec`;
  // The ConfigMap holds the decoded text, which differs from a file with CRLF, a byte order mark or UTF-16.
  const digest = createHash('sha256').update(files.textOf(deployment.config)).digest('hex').slice(0, 16);
  const hasArrived = `${exec} $pod -- sha256sum ${mountedConfig} | grep -q ^${digest}`;
  // A pod that is down must not keep a revocation from the others.
  const giveUp = `{ echo "$pod lacks the new configuration, and was not reloaded" >&2; code=1; continue 2; }`;
  const wait = `n=0; until ${hasArrived}; do [ $((n += 1)) -lt ${podTriesMax} ] || ${giveUp}; sleep 5; done`;
  return [
    'Apply the files, and reload each node once its pod has them:',
    `  ${kubectlApply}`,
    `  (code=0; for pod in ${ids}; do ${wait}; ${exec} $pod -- sh -c 'kill -HUP 1' || code=1; done; exit $code)`,
  ];
};

const firstRequest = (gateway: Gateway | undefined, host: string): readonly string[] => {
  if (gateway === undefined) return ['Check the cluster:', '  ironkeel status --config cluster.yaml --key client.key'];
  if (gateway === 'http')
    return [
      "List the service's requests:",
      `  curl https://${bracketed(host)}:${gatewayPorts.http}/openapi.json --cacert ca.pem -H "Authorization: Bearer $(cat client.token)"`,
    ];
  const command =
    gateway === 'resp'
      ? `REDISCLI_AUTH=$(cat redis.password) redis-cli -h ${host} --tls --cacert ca.pem set greeting hello`
      : `etcdctl --endpoints https://${bracketed(host)}:2379 --cacert ca.pem --cert client-cert.pem --key client-key.pem put greeting hello`;
  return ['Write a key:', `  ${command}`];
};

/** `modules` are inside the configuration's directory. `scp` drops a file's directory, so it must be named again. */
const copyCommands = (node: PlannedNode, gateway: Gateway | undefined, modules: readonly string[]): string[] => {
  const host = hostOf(node);
  const isNested = (module: string): boolean => posix.dirname(module) !== '.';
  const files = ['cluster.yaml', ...modules.filter((module) => !isNested(module)), ...filesOfNode(node.id, gateway)];
  const nested = modules.filter(isNested).map((module) => {
    const directory = shellWord(posix.dirname(module));
    // The remote shell splits the arguments of `ssh` again.
    return `  ssh ${host} mkdir -p ${shellWord(directory)} && scp -p ${shellWord(module)} ${bracketed(host)}:${directory}/`;
  });
  return [`  scp -p ${files.map(shellWord).join(' ')} ${bracketed(host)}:`, ...nested];
};

const copySteps = ({ nodes, gateway }: Plan, modules: readonly string[]): readonly string[] => {
  const remote = nodes.filter((node) => !isLoopback(hostOf(node)));
  if (remote.length === 0) return [];
  const files = [...new Set(modules.map((module) => posix.normalize(module.replace(/#.*/, ''))))];
  // The commands copy to the home directory, outside which the user may not be able to write.
  const outside = files.filter((file) => posix.isAbsolute(file) || file.startsWith('../'));
  const inside = files.filter((file) => !outside.includes(file));
  return [
    'Copy the files to the machines:',
    ...remote.flatMap((node) => copyCommands(node, gateway, inside)),
    ...outside.map((file) => `Also copy your module to every machine, where cluster.yaml expects it at ${file}.`),
    ...(files.length === 0 ? [] : ['If your module imports other files or libraries, copy those too.']),
  ];
};

const onMachines = (plan: Plan, first: PlannedNode, modules: readonly string[]): readonly string[] => [
  ...copySteps(plan, modules),
  `Initialize the cluster, once, on the machine of node ${first.id}:`,
  '  ironkeel init --config cluster.yaml',
  'Start each node on its machine:',
  ...plan.nodes.map((node) => `  ${serveCommand(plan, node)}`),
  ...firstRequest(plan.gateway, hostOf(first).replace(/\.$/, '')),
];

/** The lines that start a new cluster. `modules` are the paths of the user's code, as the configuration has them. */
export const firstSteps = (plan: Plan, modules: readonly string[]): readonly string[] => {
  const { deployment, gateway = 'resp' } = plan;
  const first = plan.nodes[0] as PlannedNode;
  if (deployment.platform === 'machines') return onMachines(plan, first, modules);
  const init = `ironkeel init --config ${mountedConfig} --data-dir ${deployment.dataDir}`;
  if (deployment.platform === 'compose')
    return [
      'Start the nodes, and initialize the cluster once:',
      '  docker compose up --detach',
      `  docker compose exec ${first.id} ${init}`,
      ...firstRequest(gateway, '127.0.0.1'),
    ];
  const { namespace } = deployment;
  return [
    `Start the pods ${plan.nodes.map(({ id }) => id).join(', ')}:`,
    `  kubectl create namespace ${namespace}`,
    `  ${kubectlApply}`,
    `Initialize the cluster, once, when ${first.id} is running:`,
    `  kubectl -n ${namespace} exec ${first.id} -- ${init}`,
    'Forward a port to this machine:',
    `  kubectl -n ${namespace} port-forward ${first.id} ${gatewayPorts[gateway]} &`,
    ...firstRequest(gateway, '127.0.0.1'),
  ];
};
