/** `ironkeel config add`: lists a new node in a secured configuration, and generates its credentials. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isSeq, parseDocument } from 'yaml';
import { clusterFrom, configText } from '../../../registry/cluster-config.js';
import { addressOf } from '../../../spec/endpoint.js';
import { conclude, exitCodes, UsageError } from '../../../system/define/tools/outcome.js';
import type { Issued } from './certificates.js';
import { gatewayOf } from './new.js';
import { NewFiles, pemFilesOf } from './new-files.js';
import { filesOfNode, serveCommand } from './next-steps.js';
import { entryOf, nodeIn, tlsNamesOf } from './plan.js';

/** The flags of `config add`. */
export interface AddNodeFlags {
  readonly config: string;
  readonly group?: string;
  readonly tlsName?: readonly string[];
  readonly json?: boolean;
}

/** Inserts `entry` as the last node. All other text stays as the operator wrote it. */
const withEntry = (text: string, entry: string): string => {
  const nodes = parseDocument(text).get('nodes', true);
  const last = isSeq<{ readonly range: readonly number[] }>(nodes) ? nodes.items.at(-1) : undefined;
  const [start] = (isSeq(nodes) && nodes.range) || [];
  const end = last?.range[1];
  if (!isSeq(nodes) || start === undefined || end === undefined)
    throw new UsageError('"nodes" is not a plain list, so add the node by hand.');
  if (nodes.flow === true) return `${text.slice(0, end)}, ${entry}${text.slice(end)}`;
  const indent = ' '.repeat(start - text.lastIndexOf('\n', start) - 1);
  const lineEnd = `${text}\n`.indexOf('\n', end - 1);
  return `${text.slice(0, lineEnd)}\n${indent}- ${entry}${text.slice(lineEnd)}`;
};

/** `undefined` if `directory` lacks the authority's key, as it does for certificates from elsewhere. */
const certificateFrom = async (
  directory: string,
  id: string,
  hosts: readonly string[],
): Promise<Issued | undefined> => {
  const names = pemFilesOf('ca');
  const cert = join(directory, names.cert);
  const key = join(directory, names.key);
  if (!existsSync(key)) return undefined;
  const { issue } = await import('./certificates.js');
  try {
    return await issue({ cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') }, id, tlsNamesOf(hosts));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new UsageError(`${cert} and ${key} cannot sign a certificate (${why}). Restore the files of config new.`);
  }
};

/** Runs the command. Throws a `UsageError`, and has then changed nothing. */
export const addNode = async (word: string, flags: AddNodeFlags): Promise<void> => {
  const path = flags.config;
  const before = configText(path);
  const loaded = await clusterFrom(before, path);
  const { config, system } = loaded;
  const groups = [...new Set(config.nodes.flatMap(({ group }) => group ?? []))];
  if (config.keys === undefined) throw new UsageError(`${path} has no node keys, so just add the node to its list.`);
  if (system.joins !== true) throw new UsageError(`${system.name} cannot add nodes to a cluster.`);
  if (groups.length > 1 && flags.group === undefined)
    throw new UsageError(`Pass the node's group with --group: ${groups.join(', ')}, or a new one.`);
  const group = flags.group ?? groups[0];
  const node = { ...nodeIn(word), ...(group !== undefined && { group }) };
  const files = new NewFiles();
  const after = withEntry(before, entryOf(node, files.addKey(node.id), true));
  await clusterFrom(after, path);
  const hosts = [addressOf(node.address), ...(flags.tlsName ?? [])];
  const served = gatewayOf(loaded);
  const certificate = served && (await certificateFrom(dirname(path), node.id, hosts));
  if (certificate !== undefined) files.addCertificate(node.id, certificate);
  files.write(dirname(path), () => {
    // In place, because a container that mounts the file would not see a renamed one.
    try {
      writeFileSync(path, after, { flag: 'r+', flush: true });
    } catch (error) {
      if (configText(path) !== before) writeFileSync(path, before);
      throw error;
    }
  });

  const gateway = certificate && served;
  const name = basename(path);
  const serve = `${serveCommand({ nodes: [...config.nodes, node], gateway }, node, name)} --join`;
  const verb = group === undefined || groups.includes(group) ? `member add ${node.id}` : `group add ${group}`;
  const machines = [...new Set(config.administrators?.map(addressOf))].join(' or ');
  const lines = [
    `Added node ${node.id} to ${path}.`,
    ...(served === gateway ? [] : ['It has no TLS certificate yet, because ca-key.pem is not in that directory.']),
    `Copy ${name} to every machine, and ${filesOfNode(node.id, gateway, name).slice(1).join(' ')} to the new one. Start the node:`,
    `  ${serve}`,
    `Then add it, or swap it in with "member replace OLD ${node.id}". Run this on ${machines || 'a machine that you list under "administrators"'}, with a copy of admin.key:`,
    `  ironkeel ${verb} --config ${name} --key admin.key`,
  ];
  const json = flags.json === true;
  if (!json) process.stdout.write(`${lines.join('\n')}\n`);
  const commands = lines.filter((line) => line.startsWith(' ')).map((line) => line.trim());
  conclude({
    command: 'config add',
    exitCode: exitCodes.ok,
    json,
    fields: { node: node.id, files: files.names, commands },
  });
};
