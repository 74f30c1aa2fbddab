/** The commands that run in the containers of every platform. */
import { type ComposeDeployment, type Gateway, type KubernetesDeployment, mounts } from './deployment.js';

type Containers = ComposeDeployment | KubernetesDeployment;

/** The configuration's path in a container. */
export const mountedConfig = `${mounts.config}/cluster.yaml`;

/** A flag and its value. */
export type Flag = readonly [name: string, value: string];

/** The flags of `serve` for a gateway with TLS. */
export const gatewayFlags = (
  gateway: Gateway,
  listen: string,
  { cert, key, ca }: Readonly<Record<'cert' | 'key' | 'ca', string>>,
): readonly Flag[] => [
  [`--${gateway}`, listen],
  [`--${gateway}-cert`, cert],
  [`--${gateway}-key`, key],
  ...(gateway === 'etcd' ? [['--etcd-ca', ca] as const] : []),
];

/** The arguments of a node's container. */
export const serveArguments = ({ dataDir }: Containers, id: string, key: string, flags: readonly Flag[]): string[] => [
  'serve',
  `--config=${mountedConfig}`,
  `--node=${id}`,
  `--key=${key}`,
  `--data-dir=${dataDir}`,
  '--auto-join',
  ...flags.map(([name, value]) => `${name}=${value}`),
];

/** The arguments of one scheduled backup. */
export const backupArguments = ({ backup }: Containers): string[] => [
  'snapshot',
  'save',
  `--config=${mountedConfig}`,
  `--key=${mounts.secrets}/backup.key`,
  `--keep=${backup.keep}`,
  mounts.backups,
];

/** Commands in the admin container need neither `--config` nor `--key`. */
export const adminEnvironment = { IRONKEEL_CONFIG: mountedConfig, IRONKEEL_KEY: `${mounts.secrets}/admin.key` };

/** The admin container only waits. As process 1, `sleep` alone would ignore SIGTERM. */
export const idleCommand: readonly string[] = ['sh', '-c', 'trap exit TERM; sleep infinity & wait'];
