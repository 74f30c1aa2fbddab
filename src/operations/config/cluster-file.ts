/** Parses and validates the YAML cluster configuration. Each error gives its location and how to fix it. */

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import * as t from 'io-ts';
import type { MemberList } from '../../client/member-list.js';
import type { ClientSocketOptions } from '../../client/session-port.js';
import type { ClientKeys, KeyRing } from '../../network/encryption/key-ring.js';
import type { NameOptions } from '../../network/names/options.js';
import { readTextFile } from '../../platform/text/file.js';
import { fileKinds } from '../../platform/text/limits.js';
import { placeIn, TextError } from '../../platform/text/text-error.js';
import { type Path, parseYaml, type YamlDocument } from '../../platform/text/yaml.js';
import { type ClusterDescription, type ClusterNode, foundersOf } from '../../refinement/definition.js';
import { addressOf, type EndPoint, isHostName, isIpv4EndPoint, isLoopback } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { roleMistakes } from '../../spec/roles.js';
import { groupMistakes, replicatedName } from './groups.js';
import { keyRingOf } from './keys.js';
import { splitParameters } from './runtime-parameters.js';
import {
  clusterFileOf,
  isPath,
  nameText,
  oneOf,
  type SchemaError,
  type SystemShape,
  type WrittenCredential,
} from './schema.js';

export type { SystemShape } from './schema.js';

/** Size limits of a node's transport. */
export interface NetworkLimits {
  /** The largest datagram to send, in bytes. Larger messages are split into chunks. */
  readonly datagramBytesMax: number;
  /** The most messages that can wait for a step. Further messages are dropped. */
  readonly inboxMessagesMax: number;
}

/** A user of the Redis gateway. */
export interface User {
  /** The SHA-256 hash of each valid password. */
  readonly passwords: readonly string[];
  readonly isReadOnly: boolean;
}

/** A bearer token of the HTTP port. */
export interface Token {
  /** The SHA-256 hash of each valid token. */
  readonly hashes: readonly string[];
  /** Allows only reads, or only the requests and consumers with these names. */
  readonly only?: 'read' | readonly string[] | undefined;
}

/** Which web pages may call the HTTP port. */
export interface HttpRules {
  readonly origins?: readonly string[] | undefined;
  /** Further names under which a port without tokens is reached. */
  readonly hosts?: readonly string[] | undefined;
}

/** Which client certificates the gateways refuse or limit. */
export interface CertificateRules {
  /** Serial numbers in hexadecimal, each alone or as `SERIAL from ISSUER`. */
  readonly revoked?: readonly string[] | undefined;
  /** Certificates of further authorities, as DER in base64. The etcd port lets their clients only read. */
  readonly readOnlyAuthorities?: readonly string[] | undefined;
}

/** A validated cluster configuration. */
export interface ClusterConfig extends ClusterDescription {
  readonly cluster: string;
  readonly system: string;
  /** The name in the system's datagrams, if that is not `system`. */
  readonly wireName?: string;
  readonly network: NetworkLimits;
  /** As under `parameters` in the file. */
  readonly requestCpuMsMax?: number;
  /** If `false`, a node without state never helps to found a cluster. If `true`, it needs no `ironkeel init`. */
  readonly bootstrap?: boolean;
  /** Absent if the nodes trust the network. `own` is the key pair of the program that read the file. */
  readonly keys?: ClientKeys & KeyRing;
  /** The gateway's users, by name. If absent, gateways require no password. */
  readonly users?: ReadonlyMap<string, User>;
  readonly certificates?: CertificateRules;
  /** The HTTP port's tokens, by name. If absent, it requires none. */
  readonly tokens?: ReadonlyMap<string, Token>;
  readonly http?: HttpRules;
  /** How the clients of the program that read the file treat host names. */
  readonly names?: NameOptions;
  /** Set under `connect`. `nodes` and `keys.members` then grow as the connection discovers members. */
  readonly memberList?: MemberList;
}

/** Loopback carries large datagrams whole. On other networks, 1200 bytes avoids IP fragmentation. */
const datagramBytesMaxOf = (cluster: Pick<ClusterDescription, 'nodes'>): number => (isLocal(cluster) ? 8192 : 1200);

/** Whether every node has a loopback address. */
export const isLocal = ({ nodes }: Pick<ClusterDescription, 'nodes'>): boolean =>
  nodes.every((n) => isLoopback(addressOf(n.address)));

/** The socket options for a client of the cluster. */
export const clientSocketFor = (config: ClusterConfig): ClientSocketOptions => ({
  cluster: config.cluster,
  // The family of any other cluster is known only once a target is resolved, so the client chooses then.
  ...(config.nodes.every((n) => isIpv4EndPoint(n.address)) && { address: isLocal(config) ? '127.0.0.1' : '0.0.0.0' }),
  ...(config.names && { names: config.names }),
  ...(config.memberList && { memberList: config.memberList }),
  datagramBytesMax: config.network.datagramBytesMax,
  keys: config.keys,
});

const inboxMessagesMaxDefault = 65_536;

/** Names, password hashes and serial numbers are text even if YAML would read them as numbers. */
const isText = ([section, field]: readonly string[]): boolean =>
  section === 'cluster' ||
  (section === 'nodes' && (field === 'id' || field === 'group')) ||
  ((section === 'users' || section === 'tokens' || section === 'certificates') && field !== undefined);

/** The result of `read`, or the error in the file `name` as one sentence. */
const attempt = <A>(name: string, read: () => A): E.Either<readonly string[], A> => {
  try {
    return E.right(read());
  } catch (error) {
    if (error instanceof TextError) return E.left([error.in(name)]);
    throw error;
  }
};

const documentIn = (text: string, name: string): E.Either<readonly string[], YamlDocument> =>
  attempt(name, () => parseYaml(text, isText));

const pathText = (path: Path): string =>
  path.reduce<string>((text, key) => {
    if (typeof key === 'number') return `${text}[${key}]`;
    return text === '' ? key : `${text}.${key}`;
  }, '');

const pathOf = (context: t.Context): Path =>
  context.map((c) => (/^\d+$/.test(c.key) ? Number(c.key) : c.key)).filter((key) => key !== '');

/** Formats errors and removes duplicates, because io-ts reports a value once for each type that rejects it. */
const sentencesOf = (errors: readonly SchemaError[], where: (path: Path) => string): readonly string[] => {
  const sentences = errors.map((error) => {
    const path = pathOf(error.context);
    const message = error.message ?? 'is not valid';
    const at = pathText(error.sentence === 'key' ? path.slice(0, -1) : path);
    const prefix = at === '' ? '' : `${at}: `;
    return `${where(path)}${error.sentence ? `${prefix}${message}` : `${at === '' ? 'the file' : at} ${message}`}`;
  });
  return [...new Set(sentences)];
};

/** Puts the initial nodes before those that joined later, regardless of their order in the file. */
const inOrder = (nodes: readonly ClusterNode[]): readonly ClusterNode[] => [
  ...foundersOf(nodes),
  ...nodes.filter(({ joined }) => joined === true),
];

const nodeMistakes = (nodes: readonly ClusterNode[], where: (path: Path) => string): readonly string[] => {
  const sentences: string[] = [];
  if (foundersOf(nodes).length === 0)
    sentences.push(
      `${where(['nodes'])}every node is marked "joined"; keep the initial nodes of the cluster in the list, without that mark`,
    );
  for (const key of ['id', 'address'] as const) {
    const seen = new Map<string, number>();
    for (const [i, node] of nodes.entries()) {
      const first = seen.get(node[key]);
      if (first === undefined) seen.set(node[key], i);
      else {
        const mend = key === 'id' ? 'give each node its own id' : 'give each node its own address and port';
        sentences.push(
          `${where(['nodes', i, key])}nodes[${i}].${key} "${node[key]}" is also used by nodes[${first}]; ${mend}`,
        );
      }
    }
  }
  return [...sentences, ...familyMistakes(nodes, where)];
};

/** A node that is given as an IP address has a socket of that family only. Nodes that joined may replace the others. */
const familyMistakes = (nodes: readonly ClusterNode[], where: (path: Path) => string): readonly string[] => {
  const founders = foundersOf(nodes).filter(({ address }) => !isHostName(addressOf(address)));
  const [ipv4, ipv6] = [true, false].map((is) => founders.find(({ address }) => isIpv4EndPoint(address) === is));
  if (ipv4 === undefined || ipv6 === undefined) return [];
  const at = where(['nodes', Math.max(nodes.indexOf(ipv4), nodes.indexOf(ipv6)), 'address']);
  return [
    `${at}node ${ipv4.id} has an IPv4 address and node ${ipv6.id} an IPv6 address, so they cannot reach each other; use one family, or host names`,
  ];
};

const usersOf = (written: Readonly<Record<string, WrittenCredential<'read'>>>): ReadonlyMap<string, User> =>
  new Map(
    Object.entries(written).map(([name, { values, only }]) => [
      name,
      { passwords: values, isReadOnly: only === 'read' },
    ]),
  );

type WrittenTokens = Readonly<Record<string, WrittenCredential<Token['only']>>>;

const tokensOf = (written: WrittenTokens): ReadonlyMap<string, Token> =>
  new Map(Object.entries(written).map(([name, { values, only }]) => [name, { hashes: values, only }]));

/** A token is looked up by its hash alone, and its name is the `caller` of a request. */
const tokenMistakes = (written: WrittenTokens, where: (path: Path) => string): readonly string[] => {
  const owners = new Map<string, string>();
  return Object.entries(written).flatMap(([name, { values }]) => {
    const at = `${where(['tokens', name])}tokens.${name}`;
    if (!nameText.is(name)) return `${at} must have a name of 1 to 64 letters, digits, "-", "_" or "."`;
    const other = values.map((hash) => owners.getOrInsert(hash, name)).find((owner) => owner !== name);
    return other === undefined ? [] : `${at} has the same token as tokens.${other}; give each name its own`;
  });
};

/** Resolves the path of an application module relative to the configuration file. */
const placeOf = (application: string, file: string): string =>
  isPath(application) ? resolve(dirname(file), application) : application;

/** The system that a document names, or its replicated form if that is among `names` and a node has a group. */
const systemOf = (value: unknown, names: readonly string[]): string | undefined => {
  const { system, nodes } = (value ?? {}) as { readonly system?: unknown; readonly nodes?: unknown };
  if (typeof system !== 'string') return undefined;
  const hasGroup = (node: unknown): boolean => typeof node === 'object' && node !== null && 'group' in node;
  const isReplicated = Array.isArray(nodes) && nodes.some(hasGroup) && names.includes(replicatedName(system));
  return isReplicated ? replicatedName(system) : system;
};

/** Whether the `system` of a configuration is a Modular PlusCal spec, which needs a deployment section. */
export const isSpecPath = (system: string): boolean => system.endsWith('.tla');

/** The system that a configuration selects, or `undefined` if the YAML is invalid or has no `system`. */
export const systemIn = (text: string, names: readonly string[] = []): string | undefined => {
  const document = documentIn(text, '');
  return E.isRight(document) ? systemOf(document.right.value, names) : undefined;
};

/**
 * Parses and validates a configuration. `name` is the file name for error messages, and `names` lists all valid system
 * names. `systems` must include the system that the file selects, or any system if it selects none.
 */
export const parseConfig = (
  text: string,
  name: string,
  systems: readonly SystemShape[],
  names: readonly string[] = systems.map((s) => s.name),
): E.Either<readonly string[], ClusterConfig> => {
  const document = documentIn(text, name);
  if (E.isLeft(document)) return document;
  const { value, lineOf } = document.right;
  const where = (path: Path): string => `${name}:${lineOf(path)}: `;
  const system = systemOf(value, names);
  // The schema depends on the system, so nothing else can be validated if the system is unknown.
  const systemName =
    typeof system === 'string' ? oneOf(names).validate(system, [{ key: 'system', type: t.unknown }]) : undefined;
  if (systemName !== undefined && E.isLeft(systemName)) return E.left(sentencesOf(systemName.left, where));
  const shape = systems.find((s) => s.name === system) ?? systems[0];
  if (shape === undefined) throw new Error(`the shape of ${String(system)} was not given`);
  const type = clusterFileOf(shape, names, isSpecPath(system ?? ''));
  const decoded = type.decode(system === undefined ? value : { ...(value as object), system });
  if (E.isLeft(decoded)) return E.left(sentencesOf(decoded.left, where));
  const file = decoded.right;
  const nodes = file.nodes.map(
    ({ id, address, joined, role, group }): ClusterNode => ({
      id,
      address,
      ...(joined === true && { joined }),
      ...(role && { roles: [...new Set(role)].sort() }),
      ...(group !== undefined && { group }),
    }),
  );
  const { tokens, http } = file as { readonly tokens?: WrittenTokens; readonly http?: HttpRules };
  const mistakes = [
    ...tokenMistakes(tokens ?? {}, where),
    ...nodeMistakes(nodes, where),
    ...(shape.groups === true ? groupMistakes(shape.name, nodes, where) : []),
    ...roleMistakes(shape.roles ?? {}, nodes).map((mistake) => `${where(['nodes'])}${mistake}`),
  ];
  if (mistakes.length > 0) return E.left(mistakes);
  const config: ClusterConfig = {
    cluster: file.cluster,
    system: shape.name,
    ...(shape.wireName !== undefined && shape.wireName !== shape.name && { wireName: shape.wireName }),
    application: 'application' in file ? placeOf(file.application as string, name) : undefined,
    nodes: inOrder(nodes),
    ...(file.bootstrap !== undefined && { bootstrap: file.bootstrap }),
    ...('administrators' in file ? { administrators: file.administrators as readonly EndPoint[] } : {}),
    ...(file.users && { users: usersOf(file.users) }),
    ...(file.certificates && { certificates: file.certificates }),
    ...(tokens && { tokens: tokensOf(tokens) }),
    ...(http && { http }),
    ...splitParameters(shape, (file.parameters ?? {}) as Readonly<Record<string, number>>),
    network: {
      datagramBytesMax: file.network?.datagramBytesMax ?? datagramBytesMaxOf({ nodes }),
      inboxMessagesMax: file.network?.inboxMessagesMax ?? inboxMessagesMaxDefault,
    },
  };
  const keys = keyRingOf({ ...file, administrators: config.administrators }, where);
  if (E.isLeft(keys)) return E.left([keys.left]);
  return E.right(keys.right === undefined ? config : { ...config, keys: keys.right });
};

/**
 * Adds the location to a system's objection to a configuration that `parseConfig` accepted. If the objection is about
 * parameters, it gets the line of the first one that the file sets, and says which of the others are defaults. An
 * objection that starts with a file and a line is returned as it is.
 */
export const locateMistake = (mistake: string, text: string, name: string, { parameters }: SystemShape): string => {
  if (/^[^\n]*?\.\w+:\d+(:\d+)?: /.test(mistake)) return mistake;
  const { value, lineOf } = parseYaml(text, isText);
  const written = (value as { readonly parameters?: object | null }).parameters ?? {};
  const named = [...new Set(mistake.match(/\w+/g))].filter((word) => Object.hasOwn(parameters, word));
  const first = named.find((parameter) => Object.hasOwn(written, parameter));
  const defaults = named
    .filter((parameter) => !Object.hasOwn(written, parameter))
    .map((parameter) => `; ${parameter} is not set and has its default, ${parameters[parameter]?.[0]}`);
  return `${placeIn(name, first === undefined ? undefined : lineOf(['parameters', first]))}: ${mistake}${defaults.join('')}`;
};

/** Reads the configuration file without parsing it. */
export const readConfig = (path: string): E.Either<readonly string[], string> => {
  const text = attempt(path, () => readTextFile(path, fileKinds.configuration).text);
  if (E.isRight(text) || existsSync(path)) return text;
  return E.left([`${text.left[0]}; pass the path of the cluster configuration`]);
};
