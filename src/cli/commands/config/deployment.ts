/** The record of what `config new` decided, and the places of a deployment's files (docs/deploy.md). */
import { randomBytes } from 'node:crypto';
import * as t from 'io-ts';
import { Document, isMap, isSeq } from 'yaml';
import { nameText } from '../../../operations/config/schema.js';
import { UsageError } from '../../../platform/outcome.js';
import { TextError } from '../../../platform/text/text-error.js';
import { parseYaml } from '../../../platform/text/yaml.js';
import { parseAddress } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';

/** The record's file, at the top of a deployment's directory. */
export const recordName = 'ironkeel-deployment.yaml';

/** Where the nodes run. */
export type Platform = 'machines' | 'kubernetes' | 'compose';

/** The protocol of the cluster's TCP port, as in the flags of `serve`. */
export type Gateway = 'resp' | 'etcd' | 'http';

/** The usual port of each gateway. */
export const gatewayPorts: Readonly<Record<Gateway, number>> = { resp: 6379, etcd: 2379, http: 8443 };

/** The usual ports of a node's peers, of its metrics and of admin commands. */
export const usualPorts = { peer: 7001, metrics: 9464, administrator: 7100 } as const;

/** Where a container finds its files. */
export const mounts = {
  config: '/etc/ironkeel',
  secrets: '/run/secrets/ironkeel',
  backups: '/backups',
  project: '/app',
} as const;

/** A codec whose name says what the field takes. */
const field = <A>(expected: string, is: (value: unknown) => boolean): t.Type<A> =>
  new t.Type<A>(
    expected,
    (value): value is A => is(value),
    (value, context) => (is(value) ? t.success(value as A) : t.failure(value, context)),
    t.identity,
  );

const text = (expected: string, pattern: RegExp) =>
  field<string>(expected, (value) => typeof value === 'string' && pattern.test(value));

const whole = (min: number, max: number) =>
  field<number>(
    `a whole number from ${min} to ${max}`,
    (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  );

const id = field<string>("a node's ID", (value) => nameText.is(value));
const quantity = text('a size such as 2Gi', /^\d+(\.\d+)?([kMGT]|[KMGT]i)?$/);
const hoursOfDay = [1, 2, 3, 4, 6, 8, 12, 24];

const common = {
  version: field<1>('1; a newer Ironkeel wrote this file', (value) => value === 1),
  config: text("the configuration's path", /^(config\/)?[^/\\]+$/),
  tlsNames: t.readonlyArray(
    field<string>(
      'a host name or an IP address',
      (value) => typeof value === 'string' && E.isRight(parseAddress(value)),
    ),
    'a list',
  ),
};

const ofContainers = {
  ...common,
  image: text("an image's name", /^[^\s$]+$/),
  dataDir: text('a directory in /data', /^\/data\/[\w.-]+$/),
  backup: t.type(
    {
      everyHours: field<number>(`one of ${hoursOfDay.join(', ')}`, (value) => hoursOfDay.includes(value as number)),
      keep: whole(1, 10_000),
    },
    'a map of everyHours and keep',
  ),
};

const recordTypes = {
  machines: t.type({ ...common, platform: t.literal('machines') }),
  compose: t.type({
    ...ofContainers,
    platform: t.literal('compose'),
    project: text('lowercase letters, digits, "-" and "_"', /^[a-z0-9][a-z0-9_-]*$/),
    user: text('UID:GID in quotes', /^[\w.-]+(:[\w.-]+)?$/),
    memory: field<string | null>(
      'a size such as 2g, or null',
      (value) => value === null || (typeof value === 'string' && /^\d+(\.\d+)?[kmg]?b?$/i.test(value)),
    ),
    nodes: t.readonlyArray(
      t.type({ id, port: whole(1, 65_535), metricsPort: whole(1, 65_535) }, 'a map of id, port and metricsPort'),
      'a list',
    ),
  }),
  kubernetes: t.type({
    ...ofContainers,
    platform: t.literal('kubernetes'),
    namespace: text('lowercase letters, digits and inner "-"', /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/),
    listen: text('0.0.0.0 or "::"', /^(0\.0\.0\.0|::)$/),
    memory: quantity,
    storage: quantity,
    nodes: t.readonlyArray(t.type({ id }, 'a map with an id'), 'a list'),
  }),
};

/** The record of a deployment with Docker Compose. */
export type ComposeDeployment = t.TypeOf<typeof recordTypes.compose>;

/** The record of a deployment on Kubernetes. */
export type KubernetesDeployment = t.TypeOf<typeof recordTypes.kubernetes>;

/** What the cluster configuration does not say about a deployment. */
export type Deployment = t.TypeOf<typeof recordTypes.machines> | ComposeDeployment | KubernetesDeployment;

/** The record of a new deployment, which has no containers yet. */
export const newDeployment = (
  platform: Platform,
  cluster: string,
  tlsNames: readonly string[],
  image: string,
): Deployment => {
  const start = { version: 1, platform, config: 'cluster.yaml', tlsNames } as const;
  if (platform === 'machines') return { ...start, platform };
  const rest = { image, dataDir: '/data/node', backup: { everyHours: 24, keep: 7 }, nodes: [] };
  if (platform === 'kubernetes')
    return { ...start, platform, namespace: cluster, listen: '0.0.0.0', memory: '1Gi', storage: '10Gi', ...rest };
  // Volumes are named after the project, and two clusters on one machine may have the same name.
  const project = `ironkeel-${cluster.toLowerCase().replaceAll('.', '-')}-${randomBytes(3).toString('hex')}`;
  const user = `${process.getuid?.() ?? 1000}:${process.getgid?.() ?? 1000}`;
  return { ...start, platform, config: 'config/cluster.yaml', project, user, memory: null, ...rest };
};

/** The entry under `nodes` for a further container. Its published ports follow the highest ones in use. */
export const containerEntry = (
  deployment: ComposeDeployment | KubernetesDeployment,
  node: string,
  gateway: Gateway,
) => {
  if (deployment.platform === 'kubernetes') return { id: node };
  const after = (first: number, name: 'port' | 'metricsPort'): number =>
    deployment.nodes.length === 0 ? first : 1 + Math.max(...deployment.nodes.map((other) => other[name]));
  return {
    id: node,
    port: after(gatewayPorts[gateway], 'port'),
    metricsPort: after(usualPorts.metrics, 'metricsPort'),
  };
};

/** `deployment` with a container for each of `ids`. */
export const withContainers = (deployment: Deployment, ids: readonly string[], gateway: Gateway): Deployment => {
  const [node, ...rest] = ids;
  if (deployment.platform === 'machines' || node === undefined) return deployment;
  const nodes = [...deployment.nodes, containerEntry(deployment, node, gateway)];
  return withContainers({ ...deployment, nodes } as Deployment, rest, gateway);
};

/**
 * The path of a file that belongs to a node, to `admin` or to `backup`. Compose gets a directory for each, because a
 * container that mounts a single file never sees its replacement.
 */
export const pathOf = ({ platform }: Deployment, owner: string, name: string): string =>
  platform === 'compose' ? `secrets/${owner}/${name}` : name;

/** The text of the record. */
export const recordText = (deployment: Deployment): string => {
  const document = new Document(deployment);
  document.commentBefore = ` What ironkeel config new decided. After you edit this file, run: ironkeel config generate --config ${deployment.config}`;
  const nodes = document.get('nodes');
  if (isSeq(nodes)) for (const node of nodes.items) if (isMap(node)) node.flow = true;
  return document.toString({ lineWidth: 0 });
};

const isPlatform = (value: unknown): value is Platform => Object.keys(recordTypes).includes(value as string);

const mistakesIn = (source: string, path: string): E.Either<readonly string[], Deployment> => {
  const { value, lineOf } = parseYaml(source, ([key, inner]) =>
    ['id', 'namespace', 'project', 'memory'].includes(inner ?? key ?? ''),
  );
  const at = (keys: readonly string[], problem: string): string =>
    `${path}:${lineOf(keys)}: ${keys.join('.')} ${problem}.`;
  if (!t.UnknownRecord.is(value) || !isPlatform(value.platform))
    return E.left([at(['platform'], `must be one of ${Object.keys(recordTypes).join(', ')}`)]);
  const type = recordTypes[value.platform];
  const decoded: t.Validation<Deployment> = type.decode(value);
  const mistakes = [
    ...Object.keys(value)
      .filter((key) => !Object.hasOwn(type.props, key))
      .map((key) => at([key], `is not a setting. The settings are ${Object.keys(type.props).join(', ')}`)),
    ...(E.isRight(decoded) ? [] : decoded.left).map(({ context }) =>
      at(
        context.slice(1).map(({ key }) => key),
        `must be ${context.at(-1)?.type.name}`,
      ),
    ),
  ];
  return E.isRight(decoded) && mistakes.length === 0 ? decoded : E.left(mistakes);
};

/** Parses the record at `path`. Throws a `UsageError` that lists its errors. */
export const deploymentIn = (source: string, path: string): Deployment => {
  try {
    const read = mistakesIn(source, path);
    if (E.isLeft(read)) throw new UsageError(...read.left);
    return read.right;
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new UsageError(`${error.in(path)}.`);
  }
};
