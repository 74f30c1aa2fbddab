/** Generates the manifests for Kubernetes. examples/deploy shows the result. */
import { Document } from 'yaml';
import { UsageError } from '../../../platform/outcome.js';
import { joinAddress } from '../../../spec/endpoint.js';
import {
  adminEnvironment,
  backupArguments,
  type Flag,
  gatewayFlags,
  idleCommand,
  serveArguments,
} from './container-commands.js';
import { pemFilesOf, tokenFileOf } from './credentials.js';
import { type Gateway, gatewayPorts, type KubernetesDeployment, mounts, recordName, usualPorts } from './deployment.js';
import type { FileChanges } from './file-changes.js';
import { serviceDomainOf, serviceNameOf } from './plan.js';
import { yamlText } from './yaml-output.js';

/** An object of the manifest, and the comment above it. */
interface Described {
  readonly why: string;
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly body: object;
}

const textOf = ({ namespace }: KubernetesDeployment, objects: readonly Described[]): string =>
  objects
    .map(({ why, apiVersion, kind, name, body }) => {
      const object = { apiVersion, kind, metadata: { name, namespace }, ...body };
      // Kubernetes reads YAML 1.1, in which a name such as "no" needs quotes.
      const document = new Document(object, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
      return `# ${why}\n${yamlText(document)}`;
    })
    .join('---\n');

const apps = { node: 'ironkeel', admin: 'ironkeel-admin', backup: 'ironkeel-backup' } as const;
const selectorOf = (app: string) => ({ matchLabels: { app } });
const podName = '$(POD_NAME)';

/** The spec of a pod that meets the Pod Security Standard "restricted". */
const podOf = (
  { image, memory }: KubernetesDeployment,
  secretName: string,
  container: object,
  more: object[] = [],
) => ({
  automountServiceAccountToken: false,
  securityContext: {
    runAsNonRoot: true,
    runAsUser: 1000,
    fsGroup: 1000,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  },
  containers: [
    {
      name: 'ironkeel',
      image,
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      resources: { limits: { memory } },
      ...container,
    },
  ],
  volumes: [
    { name: 'config', configMap: { name: 'ironkeel' } },
    // The mode lets the fsGroup read the files.
    { name: 'secrets', secret: { secretName, defaultMode: 0o440 } },
    ...more,
  ],
});

const configMount = { name: 'config', mountPath: mounts.config, readOnly: true };

const toolMounts = [
  configMount,
  { name: 'secrets', mountPath: mounts.secrets, readOnly: true },
  { name: 'backups', mountPath: mounts.backups },
];

const claimOf = ({ storage }: KubernetesDeployment, name: string) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
});

const nodeContainer = (deployment: KubernetesDeployment, gateway: Gateway) => {
  const { namespace, listen } = deployment;
  const port = gatewayPorts[gateway];
  const pem = pemFilesOf(podName);
  const key = `${mounts.secrets}/node.key`;
  const tls = {
    cert: `${mounts.config}/${pem.cert}`,
    key: `${mounts.secrets}/tls-key.pem`,
    ca: `${mounts.config}/ca.pem`,
  };
  const ofEtcd: readonly Flag[] = [
    ['--etcd-advertise-client-urls', `https://${podName}.peers.${serviceDomainOf(namespace)}:${port}`],
    ['--etcd-auto-compaction-retention', '1h'],
  ];
  const probe = (path: string) => ({ httpGet: { path, port: 'metrics' } });
  return {
    args: serveArguments(deployment, podName, key, [
      ...gatewayFlags(gateway, joinAddress(listen, port), tls),
      ...(gateway === 'etcd' ? ofEtcd : []),
      ['--metrics', joinAddress(listen, usualPorts.metrics)],
    ]),
    env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
    ports: [
      { name: 'peer', containerPort: usualPorts.peer, protocol: 'UDP' },
      { name: serviceNameOf(gateway), containerPort: port },
      { name: 'metrics', containerPort: usualPorts.metrics },
    ],
    // A node does not answer while it loads its data.
    startupProbe: { ...probe('/livez'), periodSeconds: 2, failureThreshold: 300 },
    livenessProbe: { ...probe('/livez'), timeoutSeconds: 5, failureThreshold: 12 },
    readinessProbe: { ...probe('/readyz'), periodSeconds: 2 },
    volumeMounts: [
      configMount,
      // All pods of a StatefulSet name the same Secret, so each mounts only its own two files of it.
      { name: 'secrets', mountPath: key, subPathExpr: `${podName}.key`, readOnly: true },
      { name: 'secrets', mountPath: tls.key, subPathExpr: pem.key, readOnly: true },
      { name: 'data', mountPath: '/data' },
    ],
  };
};

/** A StatefulSet numbers its pods without gaps. */
const firstOrdinalOf = ({ nodes }: KubernetesDeployment): number => {
  const start = Number(/^ironkeel-(\d+)$/.exec(nodes[0]?.id ?? '')?.[1] ?? 0);
  const stray = nodes.findIndex(({ id }, i) => id !== `ironkeel-${start + i}`);
  if (stray < 0) return start;
  throw new UsageError(
    `Kubernetes numbers its pods without gaps, so the node ${nodes[stray]?.id} must be ironkeel-${start + stray}. See "nodes" in ${recordName}.`,
  );
};

const nodeSet = (deployment: KubernetesDeployment, gateway: Gateway): Described => {
  const start = firstOrdinalOf(deployment);
  const spread = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'ScheduleAnyway' };
  const annotations = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': String(usualPorts.metrics) };
  const spec = {
    serviceName: 'peers',
    replicas: deployment.nodes.length,
    ...(start > 0 && { ordinals: { start } }),
    podManagementPolicy: 'Parallel',
    selector: selectorOf(apps.node),
    template: {
      metadata: { labels: { app: apps.node }, annotations },
      spec: {
        terminationGracePeriodSeconds: 60,
        topologySpreadConstraints: [{ ...spread, labelSelector: selectorOf(apps.node) }],
        ...podOf(deployment, 'ironkeel-nodes', nodeContainer(deployment, gateway)),
      },
    },
    volumeClaimTemplates: [claimOf(deployment, 'data')],
  };
  const why = 'The nodes. A new cluster starts only when all have met, so the pods must not wait for each other.';
  return { why, apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'ironkeel', body: { spec } };
};

const adminSet = (deployment: KubernetesDeployment): Described => {
  const container = {
    command: idleCommand,
    // Without a request, Kubernetes would reserve the whole limit for a pod that is nearly always idle.
    resources: { requests: { memory: '64Mi' }, limits: { memory: deployment.memory } },
    env: Object.entries(adminEnvironment).map(([name, value]) => ({ name, value })),
    volumeMounts: toolMounts,
  };
  const spec = {
    serviceName: 'admin',
    replicas: 1,
    selector: selectorOf(apps.admin),
    template: { metadata: { labels: { app: apps.admin } }, spec: podOf(deployment, 'ironkeel-admin', container) },
    volumeClaimTemplates: [claimOf(deployment, 'backups')],
  };
  const why = "The only pod with the administrator's key. Its volume holds the backups, and outlives this manifest.";
  return { why, apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'admin', body: { spec } };
};

const backupJob = (deployment: KubernetesDeployment): Described => {
  const { everyHours } = deployment.backup;
  const container = { args: backupArguments(deployment), volumeMounts: toolMounts };
  const volume = { name: 'backups', persistentVolumeClaim: { claimName: 'backups-admin-0' } };
  const besideAdmin = { labelSelector: selectorOf(apps.admin), topologyKey: 'kubernetes.io/hostname' };
  const pod = {
    restartPolicy: 'OnFailure',
    affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [besideAdmin] } },
    ...podOf(deployment, 'ironkeel-backup', container, [volume]),
  };
  const spec = {
    schedule: everyHours === 24 ? '0 0 * * *' : `0 */${everyHours} * * *`,
    // A job that cannot start must not block all later ones.
    concurrencyPolicy: 'Replace',
    jobTemplate: { spec: { template: { metadata: { labels: { app: apps.backup } }, spec: pod } } },
  };
  const why = 'The scheduled backup. It runs on the machine of the pod admin-0, because they share a volume.';
  return { why, apiVersion: 'batch/v1', kind: 'CronJob', name: 'backup', body: { spec } };
};

const services = ({ namespace }: KubernetesDeployment, gateway: Gateway): readonly Described[] => {
  const service = (why: string, name: string, spec: object): Described => ({
    why,
    apiVersion: 'v1',
    kind: 'Service',
    name,
    body: { spec },
  });
  const headless = (app: string, name: string, port: number) => ({
    clusterIP: 'None',
    publishNotReadyAddresses: true,
    selector: { app },
    ports: [{ name, port, protocol: 'UDP' }],
  });
  const name = serviceNameOf(gateway);
  const port = gatewayPorts[gateway];
  return [
    service(
      'Gives each node its name. A pod becomes ready only after it has reached its peers, so names must not wait for that.',
      'peers',
      headless(apps.node, 'peer', usualPorts.peer),
    ),
    service(
      `Clients connect to ${name}.${namespace}:${port}. ${gateway === 'http' ? 'Every node takes every request' : 'Every gateway reaches every key'}.`,
      name,
      {
        selector: { app: apps.node },
        ports: [{ name, port }],
      },
    ),
    service(
      'Gives the pod admin-0 the name that the configuration lists under "administrators".',
      'admin',
      headless(apps.admin, 'admin', usualPorts.administrator),
    ),
  ];
};

const policies = (gateway: Gateway): readonly Described[] => {
  const ours = { podSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: Object.values(apps) }] } };
  const clients = { namespaceSelector: {}, podSelector: { matchLabels: { 'ironkeel-client': 'true' } } };
  const ingress = [
    { from: [ours] },
    { from: [clients], ports: [{ port: serviceNameOf(gateway) }, { port: 'metrics' }] },
  ];
  return [
    {
      why: 'Maintenance stops one node at a time.',
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      name: 'ironkeel',
      body: { spec: { maxUnavailable: 1, selector: selectorOf(apps.node) } },
    },
    {
      why: 'Only the pods of this file reach the UDP ports. The others are open to pods labeled ironkeel-client=true.',
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      name: 'ironkeel',
      body: { spec: { podSelector: selectorOf(apps.node), ingress } },
    },
  ];
};

const contentsOf = (files: FileChanges, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [name, files.textOf(name)]));

/** The text of `kubernetes.yaml`. It has no Namespace, because deleting that would delete the volumes too. */
export const manifestText = (deployment: KubernetesDeployment, gateway: Gateway, files: FileChanges): string => {
  const certificates = ['ca.pem', ...deployment.nodes.map(({ id }) => pemFilesOf(id).cert)];
  const data = { 'cluster.yaml': files.textOf(deployment.config), ...contentsOf(files, certificates) };
  const why = 'The configuration and the certificates, which hold no secrets.';
  return textOf(deployment, [
    ...services(deployment, gateway),
    nodeSet(deployment, gateway),
    adminSet(deployment),
    backupJob(deployment),
    ...policies(gateway),
    { why, apiVersion: 'v1', kind: 'ConfigMap', name: 'ironkeel', body: { data } },
  ]);
};

/** The text of `kubernetes-secrets.yaml`. */
export const secretsText = (deployment: KubernetesDeployment, gateway: Gateway, files: FileChanges): string => {
  const secret = (why: string, name: string, names: readonly string[]): Described => ({
    why,
    apiVersion: 'v1',
    kind: 'Secret',
    name,
    body: { stringData: contentsOf(files, names) },
  });
  const ofNodes = deployment.nodes.flatMap(({ id }) => [`${id}.key`, pemFilesOf(id).key]);
  const ofClients = {
    resp: ['redis.password'],
    etcd: Object.values(pemFilesOf('client')),
    http: [tokenFileOf('client')],
  }[gateway];
  return textOf(deployment, [
    secret('Each node mounts only its own files.', 'ironkeel-nodes', ofNodes),
    secret('For the pod admin-0.', 'ironkeel-admin', ['admin.key']),
    secret('For the scheduled backup.', 'ironkeel-backup', ['backup.key']),
    secret('For your applications.', 'ironkeel-client', ['ca.pem', ...ofClients.filter((name) => files.has(name))]),
  ]);
};
