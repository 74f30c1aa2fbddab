/** Generates `compose.yaml`. examples/deploy shows the result. */
import { Document } from 'yaml';
import { addressOf } from '../../../spec/endpoint.js';
import { adminEnvironment, backupArguments, gatewayFlags, idleCommand, serveArguments } from './container-commands.js';
import { pemFilesOf } from './credentials.js';
import { type ComposeDeployment, type Gateway, gatewayPorts, mounts, usualPorts } from './deployment.js';
import type { PlannedNode } from './plan.js';
import { yamlText } from './yaml-output.js';

/** How often the backup service checks whether a backup is due. A failed backup is repeated after this time. */
const backupCheckSeconds = 600;

const containerOf = ({ image, user, memory }: ComposeDeployment, owner: string, volume: string) => ({
  image,
  user,
  // "on-failure" would leave the nodes down after a restart of Docker or of the machine.
  restart: 'unless-stopped',
  cap_drop: ['ALL'],
  security_opt: ['no-new-privileges:true'],
  ...(memory !== null && { mem_limit: memory }),
  volumes: [volume, `./config:${mounts.config}:ro`, `./secrets/${owner}:${mounts.secrets}:ro`],
});

const nodeService = (
  deployment: ComposeDeployment,
  { id, address, port, metricsPort }: ComposeDeployment['nodes'][number] & PlannedNode,
  gateway: Gateway,
) => {
  const at = (name: string): string => `${mounts.secrets}/${name}`;
  const { cert, key } = pemFilesOf(id);
  const tls = { cert: at(cert), key: at(key), ca: `${mounts.config}/ca.pem` };
  return {
    ...containerOf(deployment, id, `data-${id}:/data`),
    stop_grace_period: '60s',
    command: serveArguments(deployment, id, at(`${id}.key`), [
      ...gatewayFlags(gateway, `0.0.0.0:${gatewayPorts[gateway]}`, tls),
      ['--metrics', `0.0.0.0:${usualPorts.metrics}`],
    ]),
    networks: { default: { aliases: [addressOf(address)] } },
    ports: [`127.0.0.1:${port}:${gatewayPorts[gateway]}`, `127.0.0.1:${metricsPort}:${usualPorts.metrics}`],
  };
};

/** The text of the file. `nodes` has the address of every container. */
export const composeText = (deployment: ComposeDeployment, nodes: readonly PlannedNode[], gateway: Gateway): string => {
  const services = deployment.nodes.map((container) => {
    const node = nodes.find(({ id }) => id === container.id) as PlannedNode;
    return [node.id, nodeService(deployment, { ...node, ...container }, gateway)] as const;
  });
  const backups = `./backups:${mounts.backups}`;
  // The image's health check asks a node.
  const healthcheck = { disable: true };
  const save = `ironkeel ${backupArguments(deployment).join(' ')} --if-older-than=${deployment.backup.everyHours}h`;
  const loop = `trap exit TERM; while :; do ${save}; sleep ${backupCheckSeconds} & wait $$!; done`;
  const document = new Document(
    {
      name: deployment.project,
      services: new Map<string, object>([
        ...services,
        [
          'admin',
          {
            ...containerOf(deployment, 'admin', backups),
            entrypoint: idleCommand,
            environment: adminEnvironment,
            healthcheck,
          },
        ],
        ['backup', { ...containerOf(deployment, 'backup', backups), entrypoint: ['sh', '-c', loop], healthcheck }],
      ]),
      volumes: Object.fromEntries(deployment.nodes.map(({ id }) => [`data-${id}`, {}])),
    },
    { aliasDuplicateObjects: false, compat: 'yaml-1.1' },
  );
  return yamlText(document);
};
