/** The flags of the commands that write a deployment's files. */

import { type Command, Option } from 'commander';
import { serviceEngine } from '../../../cluster/registry/systems.js';
import { wholeFlag } from '../../../platform/outcome.js';
import { addNode } from './add.js';
import { adoptFiles } from './adopt.js';
import { generateFiles } from './generate.js';
import { newConfig } from './new.js';
import { tlsNamesIn } from './plan.js';

const tlsNameHelp = "a further name or address for the certificates, such as a load balancer's; may be repeated";

/** Adds the commands to `config`. */
export const registerConfigWriters = (config: Command): void => {
  config
    .command('new')
    .description(
      'Write a secured cluster configuration, with keys, a password or a token, and TLS certificates. Prints the commands that start the cluster. Never overwrites a file.',
    )
    .argument('<name>', 'name of the cluster')
    .argument('[nodes...]', 'each node as ID=HOST:PORT; optional with --kubernetes and --compose')
    .option('--system <name>', "a system's name or module; ironkv gets groups of three", serviceEngine)
    .option('--application <name>', "what an engine replicates: kv (the default), etcd, or a service's module")
    .option('--dir <dir>', 'directory for the files', '.')
    .option('--tls-name <host>', tlsNameHelp, tlsNamesIn)
    .addOption(new Option('--kubernetes', 'also write a manifest and its Secrets').conflicts('compose'))
    .option('--compose', 'also write compose.yaml')
    .option('--replicas <n>', 'number of containers (default: 3)', wholeFlag('--replicas', 1, 26))
    .option('--image <name>', 'container image', 'ironkeel:local')
    .option('--json', 'print one JSON object as the last line')
    .action(newConfig);
  config
    .command('add')
    .description(
      'Add a node to a secured configuration, with a new key and TLS certificate. The running cluster changes only with ironkeel member.',
    )
    .argument('<node>', 'the node as ID=HOST:PORT; a container needs only its ID')
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option('--group <name>', "the node's group, if the cluster has several or the group is new")
    .option('--tls-name <host>', tlsNameHelp, tlsNamesIn)
    .option('--json', 'print one JSON object as the last line')
    .action(addNode);
  config
    .command('generate')
    .description(
      'Write compose.yaml or the Kubernetes manifests again, after a change to ironkeel-deployment.yaml, the configuration or a credential. Keeps a file that you have edited.',
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option('--json', 'print one JSON object as the last line')
    .action(generateFiles);
  config
    .command('adopt')
    .description(
      'Convert a directory without ironkeel-deployment.yaml to the files that config new writes today. The cluster keeps its keys and its volumes.',
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option('--project <name>', 'the Compose project that has the volumes (default: as Compose derives it)')
    .option('--json', 'print one JSON object as the last line')
    .action(adoptFiles);
};
