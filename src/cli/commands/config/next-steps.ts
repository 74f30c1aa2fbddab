/** The commands that `config new` and `config add` print, from the files to the first write. */
import { addressOf, isLoopback } from '../../../spec/endpoint.js';
import { gatewayFlags, mounts } from './deployments.js';
import { pemFilesOf } from './new-files.js';
import { type Gateway, gatewayPorts, type Plan, type PlannedNode } from './plan.js';

const hostOf = ({ address }: PlannedNode): string => addressOf(address);

const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host);

/** The command that runs `node`. Nodes that share a machine get consecutive ports. */
export const serveCommand = (
  { nodes, gateway }: Pick<Plan, 'nodes' | 'gateway'>,
  node: PlannedNode,
  config: string,
): string => {
  const serve = `ironkeel serve --config ${config} --node ${node.id}`;
  if (gateway === undefined) return serve;
  const host = hostOf(node);
  const port = gatewayPorts[gateway] + nodes.filter((other) => hostOf(other) === host).indexOf(node);
  const everywhere = host.includes(':') ? '::' : '0.0.0.0';
  const listen = `${bracketed(isLoopback(host) ? host : everywhere)}:${port}`;
  return `${serve} ${gatewayFlags(gateway, listen, node.id, (name) => name)}`;
};

/** The files that the machine of node `id` needs. */
export const filesOfNode = (id: string, gateway: Gateway | undefined, config: string): readonly string[] => [
  config,
  `${id}.key`,
  ...(gateway === undefined ? [] : Object.values(pemFilesOf(id))),
  ...(gateway === 'etcd' ? ['ca.pem'] : []),
];

const firstRequest = (gateway: Gateway | undefined, host: string): readonly string[] => {
  if (gateway === undefined) return ['Check the cluster:', '  ironkeel status --config cluster.yaml --key client.key'];
  const command =
    gateway === 'resp'
      ? `REDISCLI_AUTH=$(cat redis.password) redis-cli -h ${host} --tls --cacert ca.pem set greeting hello`
      : `etcdctl --endpoints https://${bracketed(host)}:2379 --cacert ca.pem --cert client-cert.pem --key client-key.pem put greeting hello`;
  return ['Write a key:', `  ${command}`];
};

const onMachines = (plan: Plan, first: PlannedNode): readonly string[] => {
  const copies = plan.nodes
    .filter((node) => !isLoopback(hostOf(node)))
    .map((node) => {
      const files = filesOfNode(node.id, plan.gateway, 'cluster.yaml');
      if (node === first && plan.hasAdministrators)
        return `  scp -p ${files.join(' ')} admin.key ${bracketed(hostOf(node))}:`;
      return `  scp -p ${files.join(' ')} ${bracketed(hostOf(node))}:`;
    });
  return [
    ...(copies.length === 0 ? [] : ['Copy the files to the machines:', ...copies]),
    `Initialize the cluster, once, on the machine of node ${first.id}:`,
    '  ironkeel init --config cluster.yaml',
    'Start each node on its machine:',
    ...plan.nodes.map((node) => `  ${serveCommand(plan, node, 'cluster.yaml')}`),
    ...firstRequest(plan.gateway, hostOf(first)),
  ];
};

/** The lines to print after the list of files. */
export const nextSteps = (plan: Plan): readonly string[] => {
  const { cluster, platform, gateway = 'resp' } = plan;
  const first = plan.nodes[0] as PlannedNode;
  if (platform === 'machines') return onMachines(plan, first);
  const init = `ironkeel init --config ${mounts.config} --data-dir ${mounts.data}`;
  if (platform === 'compose')
    return [
      'Start the nodes, and initialize the cluster once:',
      '  docker compose up --detach',
      `  docker compose exec ${first.id} ${init}`,
      ...firstRequest(gateway, '127.0.0.1'),
    ];
  return [
    `Start the pods ${plan.nodes.map(({ id }) => id).join(', ')}:`,
    '  kubectl apply -f kubernetes.yaml -f kubernetes-secrets.yaml',
    `Initialize the cluster, once, when ${first.id} is running:`,
    `  kubectl -n ${cluster} exec ${first.id} -- ${init}`,
    'Forward a port to this machine:',
    `  kubectl -n ${cluster} port-forward ${first.id} ${gatewayPorts[gateway]} &`,
    ...firstRequest(gateway, '127.0.0.1'),
  ];
};
