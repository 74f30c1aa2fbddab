/** Opens a deployment's directory, and writes it back with the files that derive from its record. */
import { hash, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { clusterFrom, type LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import { UsageError } from '../../../platform/outcome.js';
import { addressOf, parseAddress } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { composeText } from './compose.js';
import { loopbackNames, pemFilesOf } from './credentials.js';
import { type Deployment, deploymentIn, type Gateway, newDeployment, recordName } from './deployment.js';
import { FileChanges, type Secrecy } from './file-changes.js';
import { manifestText, secretsText } from './kubernetes.js';

/** A deployment's directory, with the changes that a command has made so far. */
export interface Site {
  readonly deployment: Deployment;
  readonly files: FileChanges;
  /** The configuration before those changes. */
  readonly loaded: LoadedCluster;
  /** False for a configuration that `config new` did not write, or wrote before it kept a record. */
  readonly hasRecord: boolean;
}

/** The gateway that the cluster's nodes can run, if any. */
export const gatewayOf = ({ config, system }: LoadedCluster): Gateway | undefined => {
  if (config.application === 'etcd') return 'etcd';
  if (config.tokens !== undefined) return 'http';
  return system.gatewayProblem(config, system.hosted ? 'host' : 'protocol') === undefined ? 'resp' : undefined;
};

/** The names in a certificate; none if the file is missing or damaged. */
export const namesInCertificate = (files: FileChanges, path: string): readonly string[] => {
  const read = E.tryCatch(() => new X509Certificate(files.textOf(path)).subjectAltName, String);
  const entries = (E.isRight(read) && read.right?.split(', ')) || [];
  return entries.flatMap((entry) => {
    const name = parseAddress(entry.replace(/^(DNS|IP Address):/, '').toLowerCase());
    return E.isRight(name) ? [name.right] : [];
  });
};

/** Without a record, the first node's certificate shows which names `--tls-name` gave to all nodes. */
const sharedNamesIn = (files: FileChanges, { config }: LoadedCluster): readonly string[] => {
  const own = [...loopbackNames, ...config.nodes.map(({ address }) => addressOf(address))];
  const names = namesInCertificate(files, pemFilesOf(config.nodes[0]?.id ?? '').cert);
  return names.filter((name) => !own.includes(name) && !own.includes(`${name}.`));
};

/** Opens the deployment of the configuration at `path`. Throws a `UsageError`. */
export const openSite = async (path: string): Promise<Site> => {
  const directory = dirname(path);
  const above = basename(resolve(directory)) === 'config' ? [join(directory, '..')] : [];
  for (const top of [directory, ...above].filter((place) => existsSync(join(place, recordName)))) {
    const files = new FileChanges(top);
    const deployment = deploymentIn(files.textOf(recordName), join(top, recordName));
    const recorded = join(top, deployment.config);
    if (resolve(recorded) === resolve(path))
      return { deployment, files, loaded: await clusterFrom(files.textOf(deployment.config), path), hasRecord: true };
    if (!existsSync(path)) throw new UsageError(`${path} does not exist. Pass --config ${recorded}.`);
  }
  const files = new FileChanges(directory);
  const config = basename(path);
  const loaded = await clusterFrom(files.textOf(config), path);
  const deployment = newDeployment('machines', loaded.config.cluster, sharedNamesIn(files, loaded), '');
  return { deployment: { ...deployment, config }, files, loaded, hasRecord: false };
};

const checksumOf = (text: string): string => hash('sha256', text).slice(0, 12);

/**
 * Replaces a derived file, unless its checksum shows that someone has edited it. Returns a warning in that case. A new
 * deployment replaces nothing.
 */
const derive = (files: FileChanges, name: string, body: string, secrecy: Secrecy): readonly string[] => {
  const text = `# Generated from ${recordName} by ironkeel config generate. Checksum: ${checksumOf(body)}\n${body}`;
  if (files.created.includes(recordName)) {
    files.add(name, text, secrecy);
    return [];
  }
  const [, checksum, rest = ''] = files.has(name)
    ? (/^#.* Checksum: (\w+)\n(.*)$/s.exec(files.textOf(name)) ?? [])
    : [];
  if (!files.has(name) || checksum === checksumOf(rest)) {
    files.replace(name, text, secrecy);
    return [];
  }
  if (checksum === checksumOf(body)) return [];
  files.replace(`${name}.new`, text, secrecy);
  const path = join(files.directory, name);
  return [`${path} was edited, so it stays as it is. Repeat your edits in ${path}.new, and then rename that file`];
};

const secretPatterns = [
  '/*.key',
  '/*-key.pem',
  '/*.password',
  '/*.token',
  '/*kubernetes-secrets.yaml*',
  '/ironkeel-data',
  '/backups',
];
const outputPatterns = ['*.trace.json', '*.snapshot', '*.log'];

/** The last matching line wins, so the patterns also override the exceptions of an existing file. */
const ignoreSecrets = (files: FileChanges): void => {
  const name = '.gitignore';
  const before = files.has(name) ? files.textOf(name) : outputPatterns.join('\n');
  const missing = secretPatterns.filter((pattern) => !before.split('\n').includes(pattern));
  if (missing.length === 0) return;
  const separator = before === '' || before.endsWith('\n') ? '' : '\n';
  files.replace(name, `${before}${separator}# Ironkeel's secrets and data\n${missing.join('\n')}\n`, 'public');
};

const deriveAll = (deployment: Deployment, loaded: LoadedCluster, files: FileChanges): readonly string[] => {
  if (deployment.platform === 'machines') return [];
  const gateway = gatewayOf(loaded);
  if (gateway === undefined)
    throw new UsageError(
      `--${deployment.platform} deploys only the stores and services, which have a Redis, etcd or HTTP port. For another system, omit it and adapt examples/deploy.`,
    );
  const ids = deployment.nodes.map(({ id }) => id);
  const stray = ids.find((id, i) => ids.indexOf(id) < i || !loaded.config.nodes.some((node) => node.id === id));
  if (stray !== undefined)
    throw new UsageError(
      `${recordName} lists the node ${stray} twice, or ${deployment.config} lacks it. Delete its line.`,
    );
  if (deployment.platform === 'kubernetes')
    return [
      ...derive(files, 'kubernetes.yaml', manifestText(deployment, gateway, files), 'public'),
      ...derive(files, 'kubernetes-secrets.yaml', secretsText(deployment, gateway, files), 'secret'),
    ];
  // Docker would create a missing directory for root, and the backup could not write to it.
  for (const name of ['secrets/.gitignore', 'backups/.gitignore'])
    if (!files.has(name)) files.add(name, '*\n', 'public');
  if (gateway === 'etcd') files.replace('config/ca.pem', files.textOf('ca.pem'), 'public');
  return derive(files, 'compose.yaml', composeText(deployment, loaded.config.nodes, gateway), 'public');
};

/**
 * Validates the configuration, generates the derived files, and writes all changes. Prints a warning for each derived
 * file that was edited. Throws a `UsageError`, and has then written nothing.
 */
export const saveSite = async ({ deployment, files }: Pick<Site, 'deployment' | 'files'>): Promise<void> => {
  const loaded = await clusterFrom(files.textOf(deployment.config), join(files.directory, deployment.config));
  // A flag may have given the record a value that the next command would refuse.
  if (files.created.includes(recordName)) deploymentIn(files.textOf(recordName), recordName);
  const warnings = deriveAll(deployment, loaded, files);
  ignoreSecrets(files);
  files.write();
  for (const warning of warnings) process.stderr.write(`ironkeel: ${warning}.\n`);
};
