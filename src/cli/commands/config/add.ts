/** `ironkeel config add`: lists a new node in a secured configuration, and generates its credentials. */
import { join } from 'node:path';
import { parse } from 'yaml';
import { clusterFrom } from '../../../cluster/registry/cluster-config.js';
import { isPath } from '../../../operations/config/schema.js';
import { UsageError } from '../../../platform/outcome.js';
import { addressOf } from '../../../spec/endpoint.js';
import { addKey, certifyNode, keyPathOf, pemFilesOf } from './credentials.js';
import { containerEntry, type Deployment, type Gateway, recordName, withContainers } from './deployment.js';
import { adminCommand, filesOfNode, printSteps, serveCommand, startCommand } from './next-steps.js';
import { administratorOn, assertContainers, entryOf, nodeIn, type PlannedNode, podNode } from './plan.js';
import { gatewayOf, openSite, type Site, saveSite } from './site.js';
import { flowMap, withItem } from './yaml-edits.js';

/** The flags of `config add`. */
export interface AddNodeFlags {
  readonly config: string;
  readonly group?: string;
  readonly tlsName?: readonly string[];
  readonly json?: boolean;
}

/** A container's address follows from its ID. */
const placeOf = (word: string, { deployment, loaded }: Site): PlannedNode => {
  if (deployment.platform === 'machines') return nodeIn(word);
  const node = nodeIn(word.includes('=') ? word : `${word}=${word}`);
  if (deployment.platform === 'compose') {
    assertContainers([...loaded.config.nodes.filter(({ id }) => id !== node.id), node]);
    return node;
  }
  const pod = podNode(deployment.namespace, node.id);
  if (!word.includes('=') || pod.address === node.address) return pod;
  throw new UsageError(`The pod ${pod.id} has the address ${pod.address}. Pass only its ID.`);
};

/** If the nodes' machines may run admin commands, so may the new one. Otherwise replacements would leave none. */
const newAdministrator = ({ deployment, loaded: { config } }: Site, node: PlannedNode): string | undefined => {
  const listed = config.administrators?.map(addressOf) ?? [];
  const host = addressOf(node.address);
  const followsNodes = config.nodes.every(
    ({ address, joined }) => joined === true || listed.includes(addressOf(address)),
  );
  const isWanted = deployment.platform === 'machines' && followsNodes && !listed.includes(host);
  return isWanted ? administratorOn(host, [node]) : undefined;
};

const addContainer = ({ deployment, files }: Site, id: string, gateway: Gateway): Deployment => {
  if (deployment.platform === 'machines') return deployment;
  const entry = flowMap(containerEntry(deployment, id, gateway));
  files.replace(recordName, withItem(files.textOf(recordName), ['nodes'], entry), 'public');
  return withContainers(deployment, [id], gateway);
};

/** The paths of the user's code as the file has them. The loaded configuration has resolved them for this machine. */
const modulesOf = ({ deployment, files }: Site): readonly string[] => {
  const { system, application }: Readonly<Record<string, unknown>> = parse(files.textOf(deployment.config));
  const paths = [system, application].filter((name): name is string => typeof name === 'string' && isPath(name));
  return [...new Set(paths.map((path) => path.replace(/#.*/, '')))];
};

const stepsOnMachines = (site: Site, node: PlannedNode, gateway: Gateway | undefined): readonly string[] => {
  const { deployment, loaded } = site;
  const { config } = loaded;
  const machines = [...new Set(config.administrators?.map(addressOf))].join(' or ');
  return [
    ...(gateway === gatewayOf(loaded)
      ? []
      : ['It has no TLS certificate yet, because ca-key.pem is not in that directory.']),
    ...(newAdministrator(site, node) === undefined
      ? []
      : ['Its machine is listed under "administrators", which takes effect when the other nodes reload.']),
    ...modulesOf(site).map(
      (file) =>
        `Copy your module to the new machine, where ${deployment.config} expects it at ${file}, with the files and libraries that it imports.`,
    ),
    `Copy ${deployment.config} to every machine, and ${filesOfNode(node.id, gateway).join(' ')} to the new one. Start the node:`,
    `  ${serveCommand({ deployment, nodes: [...config.nodes, node], gateway }, node)} --join`,
    `Then add it, or swap it in with "member replace OLD ${node.id}". Run this on ${machines || 'a machine that you list under "administrators"'}, with a copy of admin.key:`,
  ];
};

const stepsInContainers = (deployment: Deployment, id: string): readonly string[] => [
  'Start the node:',
  `  ${startCommand(deployment)}`,
  deployment.platform === 'kubernetes'
    ? `The pod admin-0 gets the new configuration within about a minute. Then add the node, or swap it in with "member replace OLD ${id}":`
    : `Then add it, or swap it in with "member replace OLD ${id}":`,
];

/** Runs the command. Throws a `UsageError`, and has then changed nothing. */
export const addNode = async (word: string, flags: AddNodeFlags): Promise<void> => {
  const path = flags.config;
  const site = await openSite(path);
  const { files, loaded } = site;
  const { config, system } = loaded;
  const groups = [...new Set(config.nodes.flatMap(({ group }) => group ?? []))];
  if (config.keys === undefined) throw new UsageError(`${path} has no node keys, so just add the node to its list.`);
  if (system.joins !== true) throw new UsageError(`${system.name} cannot add nodes to a cluster.`);
  if (groups.length > 1 && flags.group === undefined)
    throw new UsageError(`Pass the node's group with --group: ${groups.join(', ')}, or a new one.`);
  const group = flags.group ?? groups[0];
  const node = { ...placeOf(word, site), ...(group !== undefined && { group }) };
  const key = addKey(files, keyPathOf(site.deployment, node.id));
  const listed = withItem(files.textOf(site.deployment.config), ['nodes'], entryOf(node, key, true));
  await clusterFrom(listed, path);
  const administrator = newAdministrator(site, node);
  const text = administrator === undefined ? listed : withItem(listed, ['administrators'], `"${administrator}"`);
  files.replace(site.deployment.config, text, 'public');
  const served = gatewayOf(loaded);
  // Machines may have certificates from another authority.
  const canCertify = site.deployment.platform !== 'machines' || files.has(pemFilesOf('ca').key);
  const gateway = canCertify ? served : undefined;
  const tlsNames = [...site.deployment.tlsNames, ...(flags.tlsName ?? [])];
  if (gateway !== undefined)
    await certifyNode(files, { ...site.deployment, tlsNames }, node, gateway, site.loaded.config.nodes);
  const credentials = files.created;
  const deployment = addContainer(site, node.id, gateway ?? 'resp');
  await saveSite({ deployment, files });

  const unmanaged = ['compose.yaml', 'kubernetes.yaml'].find((name) => !site.hasRecord && files.has(name));
  if (unmanaged !== undefined)
    process.stderr.write(
      `ironkeel: ${join(files.directory, unmanaged)} lacks the new node. To generate it, run: ironkeel config adopt --config ${path}\n`,
    );
  const verb = group === undefined || groups.includes(group) ? `member add ${node.id}` : `group add ${group}`;
  const lines = [
    `Added node ${node.id} to ${path}.`,
    ...(deployment.platform === 'machines'
      ? stepsOnMachines(site, node, gateway)
      : stepsInContainers(deployment, node.id)),
    `  ${adminCommand(deployment, verb)}`,
  ];
  printSteps('config add', lines, flags, { node: node.id, files: credentials });
};
