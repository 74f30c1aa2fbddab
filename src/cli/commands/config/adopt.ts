/** `ironkeel config adopt`: gives a directory without a record the files that `config new` writes. */
import { basename, join, resolve } from 'node:path';
import { type Document, isNode, parseAllDocuments, parseDocument } from 'yaml';
import { UsageError } from '../../../platform/outcome.js';
import { backupKeyEntry, certifiedNamesOf, certifyNode, keyPathOf, pemFilesOf, pemPathsOf } from './credentials.js';
import {
  type ComposeDeployment,
  type Deployment,
  type Gateway,
  type KubernetesDeployment,
  newDeployment,
  recordName,
  recordText,
  withContainers,
} from './deployment.js';
import type { FileChanges } from './file-changes.js';
import { applySteps, printSteps, rollingUpdate } from './next-steps.js';
import { administratorsOf, type PlannedNode, podNode } from './plan.js';
import { gatewayOf, namesInCertificate, openSite, type Site, saveSite } from './site.js';
import { withItem } from './yaml-edits.js';

/** The flags of `config adopt`. */
export interface AdoptFlags {
  readonly config: string;
  readonly project?: string;
  readonly json?: boolean;
}

/** The scalar or list at `path`, as text. */
const settingOf = (document: Document | undefined, ...path: readonly (string | number)[]): string | undefined => {
  const value = document?.getIn(path);
  if (value === undefined || value === null) return undefined;
  return isNode(value) ? [value.toJSON()].flat().join(' ') : String(value);
};

const dataDirIn = (command = ''): string => /--data-dir[= ](\S+)/.exec(command)?.[1] ?? '/data/node';

/** Volumes are named after the project. Under any other name, the nodes would start on empty ones. */
const projectOf = ({ files }: Site, file: Document): string => {
  const inEnvFile = /^COMPOSE_PROJECT_NAME=["']?([\w-]+)/m.exec(files.has('.env') ? files.textOf('.env') : '')?.[1];
  const ofDirectory = basename(resolve(files.directory))
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
  return process.env.COMPOSE_PROJECT_NAME || (inEnvFile ?? settingOf(file, 'name') ?? ofDirectory);
};

const adoptCompose = (site: Site, gateway: Gateway, project: string | undefined): Deployment => {
  const { files, loaded, deployment: old } = site;
  const written = parseDocument(files.textOf('compose.yaml'), { merge: true });
  // The copy has the merged settings in each service.
  const file = parseDocument(JSON.stringify(written.toJS() ?? {}));
  const ids = loaded.config.nodes.map(({ id }) => id).filter((id) => file.hasIn(['services', id]));
  const ofFirst = (name: string): string | undefined => settingOf(file, 'services', ids[0] ?? '', name);
  const image = ofFirst('image');
  if (image === undefined) throw new UsageError('compose.yaml has no service with an image and the ID of a node.');
  const empty = newDeployment('compose', loaded.config.cluster, old.tlsNames, image) as ComposeDeployment;
  const added = loaded.config.nodes.filter(
    ({ id, joined }) => joined === true && !ids.includes(id) && files.has(`${id}.key`),
  );
  const usual = withContainers(empty, [...ids, ...added.map(({ id }) => id)], gateway) as ComposeDeployment;
  const deployment: ComposeDeployment = {
    ...usual,
    project: project ?? projectOf(site, file),
    user: ofFirst('user') ?? empty.user,
    memory: ofFirst('mem_limit') ?? null,
    dataDir: dataDirIn(ofFirst('command')),
    nodes: usual.nodes.map((node) => {
      const published = /(\d+):\d+$/.exec(settingOf(file, 'services', node.id, 'ports', 0) ?? '')?.[1];
      return { ...node, port: Number(published ?? node.port) };
    }),
  };
  files.move(old.config, deployment.config, 'public');
  files.move('compose.yaml', 'compose.yaml.old', 'public');
  files.move('admin.key', keyPathOf(deployment, 'admin'), 'secret');
  for (const { id } of deployment.nodes) {
    files.move(`${id}.key`, keyPathOf(deployment, id), 'secret');
    files.move(pemFilesOf(id).cert, pemPathsOf(deployment, id).cert, 'public');
    files.move(pemFilesOf(id).key, pemPathsOf(deployment, id).key, 'secret');
  }
  return deployment;
};

const adoptKubernetes = async ({ files, loaded, deployment: old }: Site, gateway: Gateway): Promise<Deployment> => {
  const set = [...parseAllDocuments(files.textOf('kubernetes.yaml'))].find((one) => one.get('kind') === 'StatefulSet');
  const ofContainer = (...path: readonly string[]) =>
    settingOf(set, 'spec', 'template', 'spec', 'containers', 0, ...path);
  const image = ofContainer('image');
  const namespace = settingOf(set, 'metadata', 'namespace');
  if (image === undefined || namespace === undefined)
    throw new UsageError('kubernetes.yaml has no StatefulSet with a namespace and an image.');
  const empty = { ...(newDeployment('kubernetes', namespace, [], image) as KubernetesDeployment), config: old.config };
  const replicas = Number(settingOf(set, 'spec', 'replicas') ?? 1);
  const nodes: readonly PlannedNode[] = loaded.config.nodes.filter(({ joined }, i) => i < replicas || joined === true);
  const usual = certifiedNamesOf(empty, podNode(namespace, 'ironkeel-0'), gateway);
  const deployment: KubernetesDeployment = {
    ...empty,
    tlsNames: namesInCertificate(files, pemFilesOf('server').cert).filter((name) => !usual.includes(name)),
    listen: ofContainer('args')?.includes('[::]') ? '::' : '0.0.0.0',
    memory: ofContainer('resources', 'limits', 'memory') ?? empty.memory,
    storage:
      settingOf(set, 'spec', 'volumeClaimTemplates', 0, 'spec', 'resources', 'requests', 'storage') ?? empty.storage,
    dataDir: dataDirIn(ofContainer('args')),
    nodes: nodes.map(({ id }) => ({ id })),
  };
  for (const node of nodes) {
    // The certificate of an added pod lacks the names of the service.
    const { cert, key } = pemFilesOf(node.id);
    if (files.has(cert)) files.move(cert, `old-${cert}`, 'public');
    if (files.has(key)) files.move(key, `old-${key}`, 'secret');
    await certifyNode(files, deployment, node, gateway, nodes);
  }
  files.move('kubernetes.yaml', 'kubernetes.yaml.old', 'public');
  if (files.has('kubernetes-secrets.yaml'))
    files.move('kubernetes-secrets.yaml', 'kubernetes-secrets.yaml.old', 'secret');
  return deployment;
};

const rolloutSteps = (deployment: Deployment, files: FileChanges): readonly string[] => {
  if (deployment.platform === 'machines') return applySteps(deployment, files);
  if (deployment.platform === 'compose')
    return [
      `Compare compose.yaml with compose.yaml.old. Check that "docker compose ls" shows the project ${deployment.project}.`,
      'Then restart the nodes one at a time, and start the other services:',
      `  ${rollingUpdate(deployment)} && docker compose up --detach`,
    ];
  const kubectl = `kubectl -n ${deployment.namespace}`;
  return [
    'Compare kubernetes.yaml with kubernetes.yaml.old. Never pass the old file to "kubectl delete".',
    'Then apply the files, which restarts the nodes one at a time, and delete the Secret that held every key:',
    '  kubectl apply -f kubernetes-secrets.yaml -f kubernetes.yaml',
    `  ${kubectl} rollout status statefulset/ironkeel`,
    `  ${kubectl} delete secret ironkeel`,
  ];
};

const adopted = (site: Site, flags: AdoptFlags): Deployment | Promise<Deployment> => {
  const gateway = gatewayOf(site.loaded);
  if (gateway !== undefined && site.files.has('kubernetes.yaml')) return adoptKubernetes(site, gateway);
  if (gateway !== undefined && site.files.has('compose.yaml')) return adoptCompose(site, gateway, flags.project);
  return site.deployment;
};

/** Runs the command. Throws a `UsageError`, and has then changed nothing. */
export const adoptFiles = async (flags: AdoptFlags): Promise<void> => {
  const site = await openSite(flags.config);
  const { files } = site;
  const { config } = site.loaded;
  if (site.hasRecord) {
    printSteps('config adopt', [`${join(files.directory, recordName)} exists. Nothing was changed.`], flags, {
      files: [],
    });
    return;
  }
  if (config.keys === undefined)
    throw new UsageError(`${flags.config} has no node keys. Add them first, as in docs/secure.md.`);
  const deployment = await adopted(site, flags);
  const isListed = (address: string): boolean => config.administrators?.some((other) => other === address) ?? true;
  const administrators = deployment.platform === 'machines' ? [] : administratorsOf(deployment, config.nodes);
  const text = administrators
    .filter((address) => !isListed(address))
    .reduce((so, address) => withItem(so, ['administrators'], `"${address}"`), files.textOf(deployment.config));
  files.replace(deployment.config, backupKeyEntry(files, deployment, text), 'public');
  files.add(recordName, recordText(deployment), 'public');
  await saveSite({ deployment, files });
  const lines = [`Wrote ${files.written.toSorted().join(', ')}.`, ...rolloutSteps(deployment, files)];
  printSteps('config adopt', lines, flags, { files: files.written.toSorted() });
};
