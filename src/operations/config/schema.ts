/** The schema of the cluster configuration, as io-ts types that reject unknown keys and explain each error. */

import { X509Certificate } from 'node:crypto';
import * as t from 'io-ts';
import { excerpt } from '../../platform/text/text-error.js';
import { choicesOf, type Parameter, type ParameterTable } from '../../spec/constants.js';
import { type EndPoint, namelessProblem, parseEndPoint } from '../../spec/endpoint.js';
import { groupNameOf, isGroupName } from '../../spec/groups.js';
import { E } from '../../spec/prelude.js';
import type { RoleTable } from '../../spec/roles.js';
import { nearest } from './nearest.js';
import { configurableParameters } from './runtime-parameters.js';
import { quantityIn } from './units.js';

/** The type of each field, by name. */
type Fields = Readonly<Record<string, t.Mixed>>;

type Required<F extends Fields> = { readonly [K in keyof F]: t.TypeOf<F[K]> };
type Optional<F extends Fields> = { readonly [K in keyof F]?: t.TypeOf<F[K]> | undefined };

const isMap = (u: unknown): u is Record<string, unknown> => typeof u === 'object' && u !== null && !Array.isArray(u);

/** Describes a value for an error message. */
const kindOf = (u: unknown): string => {
  if (u === null || u === undefined) return 'nothing';
  if (Array.isArray(u)) return 'a list';
  if (isMap(u)) return 'a map';
  if (typeof u === 'string') return `the text ${excerpt(u)}`;
  return `the ${typeof u} ${String(u)}`;
};

const fail = <A>(u: unknown, c: t.Context, message: string): t.Validation<A> => t.failure(u, c, message);

/** An error of the schema. One without `sentence` needs the path of its value as its subject. */
export interface SchemaError extends t.ValidationError {
  /** The message is a whole sentence, about the value or about its key. */
  readonly sentence?: 'value' | 'key';
}

const whole = (sentence: 'value' | 'key', value: unknown, context: t.Context, message: string): SchemaError => ({
  value,
  context,
  message,
  sentence,
});

const unknownKey = (key: string, known: readonly string[]): string => {
  const near = nearest(key, known);
  const hint = near === undefined ? `the valid keys are ${known.join(', ')}` : `did you mean "${near}"?`;
  return `unknown key "${key}"; ${hint}`;
};

/** A map with all `required` fields, any `optional` fields, and no others. `hints` has advice for missing fields. */
export const exactly = <R extends Fields, P extends Fields>(
  name: string,
  required: R,
  optional: P,
  hints: Readonly<Record<string, string>>,
): t.Type<Required<R> & Optional<P>, unknown, unknown> => {
  const fields: Fields = { ...required, ...optional };
  const known = Object.keys(fields);
  const isKnown = (key: string): boolean => Object.hasOwn(fields, key);
  return new t.Type<Required<R> & Optional<P>, unknown, unknown>(
    name,
    (u): u is Required<R> & Optional<P> => isMap(u) && known.every((k) => !(k in required) || fields[k]?.is(u[k])),
    (u, c) => {
      if (!isMap(u)) return fail(u, c, `must be a map with ${known.join(', ')}, but is ${kindOf(u)}`);
      const errors: t.Errors = [];
      const result: Record<string, unknown> = {};
      for (const key of Object.keys(u)) {
        if (isKnown(key)) continue;
        const context = t.appendContext(c, key, t.unknown, u[key]);
        errors.push(whole('key', u[key], context, unknownKey(key, known)));
      }
      for (const [key, type] of Object.entries(fields)) {
        if (u[key] === undefined && key in optional) continue;
        if (u[key] === undefined) {
          errors.push(whole('value', u, c, `"${key}" is missing: ${hints[key] ?? 'add it'}`));
          continue;
        }
        const value = type.validate(u[key], t.appendContext(c, key, type, u[key]));
        if (E.isLeft(value)) errors.push(...value.left);
        else result[key] = value.right;
      }
      return errors.length > 0 ? t.failures(errors) : t.success(result as Required<R> & Optional<P>);
    },
    t.identity,
  );
};

/** An integer from `min` to `max`, inclusive. */
export const wholeNumber = (min: number, max: number): t.Type<number, number, unknown> =>
  new t.Type<number, number, unknown>(
    'wholeNumber',
    (u): u is number => Number.isSafeInteger(u) && (u as number) >= min && (u as number) <= max,
    (u, c) => {
      const expected = `must be a whole number from ${min} to ${max}`;
      if (!Number.isSafeInteger(u)) return fail(u, c, `${expected}, but is ${kindOf(u)}`);
      const n = u as number;
      return n >= min && n <= max ? t.success(n) : fail(u, c, `${expected}, but is ${n}`);
    },
    t.identity,
  );

/** `type` after `convert`, which turns other spellings of a value into the one that `type` expects. */
const spelled = <A, O>(type: t.Type<A, O, unknown>, convert: (u: unknown) => unknown): t.Type<A, O, unknown> =>
  new t.Type<A, O, unknown>(type.name, type.is, (u, c) => type.validate(convert(u), c), type.encode);

/**
 * A section whose entries may all be commented out, which YAML reads as null. It is then empty, not absent: an empty
 * list of users rejects all clients, while an absent list accepts all.
 */
const section = <A, O>(type: t.Type<A, O, unknown>, empty: object = {}): t.Type<A, O, unknown> =>
  spelled(type, (u) => u ?? empty);

/** The setting `name`: a whole number, which may be written with a unit if `name` has one. */
const setting = (name: string, min: number, max: number): t.Type<number, number, unknown> =>
  spelled(wholeNumber(min, max), (u) => (typeof u === 'string' ? (quantityIn(name, u) ?? u) : u));

/** A name of letters, digits, `-`, `_` and `.`. */
export const nameText = new t.Type<string, string, unknown>(
  'name',
  (u): u is string => typeof u === 'string' && /^[A-Za-z0-9._-]{1,64}$/.test(u),
  (u, c) => {
    if (typeof u !== 'string') return fail(u, c, `must be a name, but is ${kindOf(u)}`);
    if (!/^[A-Za-z0-9._-]{1,64}$/.test(u)) {
      return fail(u, c, `must be a name of 1 to 64 letters, digits, "-", "_" or ".", but is ${kindOf(u)}`);
    }
    return t.success(u);
  },
  t.identity,
);

/** One of `values`. */
export const oneOf = (values: readonly string[]): t.Type<string, string, unknown> =>
  new t.Type<string, string, unknown>(
    'oneOf',
    (u): u is string => typeof u === 'string' && values.includes(u),
    (u, c) => {
      if (typeof u === 'string' && values.includes(u)) return t.success(u);
      const near = typeof u === 'string' ? nearest(u, values) : undefined;
      const hint = near === undefined ? '' : `; did you mean "${near}"?`;
      return fail(u, c, `must be one of ${values.join(', ')}, but is ${kindOf(u)}${hint}`);
    },
    t.identity,
  );

/** A built-in application's name or, if the system allows it, a module path with an optional `#export`. */
const applicationOf = ({ applications, applicationFiles }: SystemShape): t.Type<string, string, unknown> => {
  const named = oneOf(applications);
  if (applicationFiles !== true) return named;
  const isApplication = (u: unknown): u is string => named.is(u) || (typeof u === 'string' && isPath(u));
  return new t.Type<string, string, unknown>(
    'application',
    isApplication,
    (u, c) => (isApplication(u) ? t.success(u) : named.validate(u, c)),
    t.identity,
  );
};

/** Whether an application is named by the path of its module. */
export const isPath = (application: string): boolean => /^(\.{1,2})?\//.test(application);

/** An address with a port. `member` names its owner in error messages. */
const addressOf = (member: string): t.Type<EndPoint, string, unknown> =>
  new t.Type<EndPoint, string, unknown>(
    'address',
    (u): u is EndPoint => typeof u === 'string' && E.isRight(parseEndPoint(u)),
    (u, c) => {
      if (typeof u !== 'string') {
        return fail(u, c, `must be an address and a port such as 127.0.0.1:7001 or "[::1]:7001", but is ${kindOf(u)}`);
      }
      const refuse = (sentence: string): t.Validation<EndPoint> => t.failures([whole('value', u, c, sentence)]);
      const problem = namelessProblem(u, member);
      if (problem !== undefined) return refuse(problem);
      if (groupNameOf(u) !== undefined)
        return refuse(`"${u}" is reserved for a group: use the ${member}'s own address`);
      const parsed = parseEndPoint(u);
      return E.isLeft(parsed) ? refuse(parsed.left) : t.success(parsed.right);
    },
    t.identity,
  );

const textOf = (pattern: RegExp, expected: string): t.Type<string, string, unknown> => {
  const is = (u: unknown): u is string => typeof u === 'string' && pattern.test(u);
  const validate = (u: unknown, c: t.Context) =>
    is(u) ? t.success(u) : fail<string>(u, c, `must be ${expected}, but is ${kindOf(u)}`);
  return new t.Type<string, string, unknown>('text', is, validate, t.identity);
};

const publicKey = textOf(/^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/, 'a public key from ironkeel keys new');

const passwordHash = spelled(textOf(/^[0-9a-f]{64}$/, 'a SHA-256 password hash from ironkeel keys password'), (u) =>
  typeof u === 'string' ? u.toLowerCase() : u,
);

/** One value, or a list of up to `lengthMax`. A credential has several while it is being changed. */
const oneOrMore = (value: t.Type<string, string, unknown>, lengthMax = 16) => {
  const list = t.readonlyArray(value);
  return new t.Type<readonly string[], unknown, unknown>(
    'oneOrMore',
    list.is,
    (u, c) => {
      if (!Array.isArray(u)) return E.map((one: string) => [one])(value.validate(u, c));
      if (u.length >= 1 && u.length <= lengthMax) return list.validate(u, c);
      return fail(u, c, `must list 1 to ${lengthMax} values, but lists ${u.length}`);
    },
    t.identity,
  );
};

/** A user's password hashes or a holder's public keys, and their limit. */
export interface WrittenCredential<Limit> {
  readonly values: readonly string[];
  readonly only?: Limit | undefined;
}

/** Either the values alone, or a map of `field` and `only`. Releases without limits refuse that map. */
const credential = <Limit>(field: string, value: t.Type<string, string, unknown>, limit: t.Type<Limit, unknown>) => {
  const values = oneOrMore(value);
  const limited = exactly('credential', { [field]: values, only: limit }, {}, { only: 'give the limit' });
  const inMap = (map: Readonly<Record<string, unknown>>) =>
    ({ values: map[field], only: map.only }) as WrittenCredential<Limit>;
  return new t.Type<WrittenCredential<Limit>, unknown, unknown>(
    'credential',
    (u): u is WrittenCredential<Limit> => isMap(u) && values.is(u.values),
    (u, c) =>
      isMap(u)
        ? E.map(inMap)(limited.validate(u, c))
        : E.map((list: readonly string[]) => ({ values: list }))(values.validate(u, c)),
    t.identity,
  );
};

const word = <W extends string>(only: W) => oneOf([only]) as unknown as t.Type<W, unknown>;

const requestNames = t.readonlyArray(textOf(/^[\w-]+$/, "the name of a service's request"));

const clientLimit = new t.Type<'read' | readonly string[], unknown, unknown>(
  'limit',
  (u): u is 'read' | readonly string[] => u === 'read' || requestNames.is(u),
  (u, c) => {
    if (u === 'read') return t.success(u);
    if (Array.isArray(u) && u.length > 0) return requestNames.validate(u, c);
    return fail(u, c, `must be read, or a list of one or more requests of the service, but is ${kindOf(u)}`);
  },
  t.identity,
);

/** A map from names to values. `what` describes the values in error messages. */
const byName = <A>(value: t.Type<A, unknown, unknown>, what: string) =>
  new t.Type<Readonly<Record<string, A>>, unknown, unknown>(
    'byName',
    (u): u is Readonly<Record<string, A>> => isMap(u) && Object.values(u).every(value.is),
    (u, c) =>
      isMap(u)
        ? t.record(t.string, value).validate(u, c)
        : fail(u, c, `must be a map from names to ${what}, but is ${kindOf(u)}`),
    t.identity,
  );

const administratorKeys = section(byName(credential('key', publicKey, word('backup')), 'public keys'));

const namedKeys = section(byName(credential('key', publicKey, clientLimit), 'public keys'));

const clientKeys = new t.Type<t.TypeOf<typeof namedKeys> | 'any', unknown, unknown>(
  'clients',
  (u): u is t.TypeOf<typeof namedKeys> | 'any' => u === 'any' || namedKeys.is(u),
  (u, c) => {
    if (u === 'any') return t.success(u);
    if (u === null || isMap(u)) return namedKeys.validate(u, c);
    return fail(u, c, `must be a map from names to public keys, or "any", but is ${kindOf(u)}`);
  },
  t.identity,
);

/** The keys of administrators and clients. Unlisted client keys are rejected, unless `clients` is `any`. */
const keys = section(exactly('keys', {}, { administrators: administratorKeys, clients: clientKeys }, {}));

const users = section(byName(credential('password', passwordHash, word('read')), 'password hashes'));

const tokenHash = spelled(textOf(/^[0-9a-f]{64}$/, 'the SHA-256 hash of a token from ironkeel credential'), (u) =>
  typeof u === 'string' ? u.toLowerCase() : u,
);

const tokens = section(byName(credential('token', tokenHash, clientLimit), 'token hashes'));

const listOf = (item: t.Type<string, string, unknown>) => {
  const list = t.readonlyArray(item);
  const validate = (u: unknown, c: t.Context) =>
    Array.isArray(u) ? list.validate(u, c) : fail<readonly string[]>(u, c, `must be a list, but is ${kindOf(u)}`);
  return section(new t.Type<readonly string[], unknown, unknown>('list', list.is, validate, t.identity), []);
};

const isAuthority = (u: unknown): u is string => {
  const read = E.tryCatch(() => typeof u === 'string' && new X509Certificate(Buffer.from(u, 'base64')).ca, String);
  return E.isRight(read) && read.right;
};

const authority = new t.Type<string, string, unknown>(
  'authority',
  isAuthority,
  (u, c) => (isAuthority(u) ? t.success(u) : fail(u, c, "must be an authority's certificate, as DER in base64")),
  t.identity,
);

const serialNumber = textOf(
  /^[0-9A-Fa-f]{1,64}(?: from [\w.]+ ?=.+)?$/,
  'a serial number in hexadecimal, alone or as in "1A2B from CN=Issuing CA, O=Shop"',
);

/** See `CertificateRules`. */
const certificates = section(
  exactly('certificates', {}, { revoked: listOf(serialNumber), readOnlyAuthorities: listOf(authority) }, {}),
);

/** Whether `text` is an origin as a browser sends it, which has no path and no default port. */
export const isOrigin = (text: unknown): text is string =>
  typeof text === 'string' &&
  /^[a-z][a-z\d+.-]*:\/\/[^\s/*]+$/.test(text) &&
  [text, 'null'].includes(URL.parse(text)?.origin ?? '');

const origin = new t.Type<string, string, unknown>(
  'origin',
  isOrigin,
  (u, c) =>
    isOrigin(u)
      ? t.success(u)
      : fail(u, c, `must be an origin such as https://shop.example, without a path or "*", but is ${kindOf(u)}`),
  t.identity,
);

const hostName = textOf(/^[\w-]+(?:\.[\w-]+)*\.?$/, 'a host name without a port, such as api.shop.example');

/** See `HttpRules`. */
const http = section(exactly('http', {}, { origins: listOf(origin), hosts: listOf(hostName) }, {}));

const trueOrFalse = new t.Type<boolean, unknown, unknown>(
  'trueOrFalse',
  t.boolean.is,
  (u, c) => (typeof u === 'boolean' ? t.success(u) : fail(u, c, `must be true or false, but is ${kindOf(u)}`)),
  t.identity,
);

/** An entry of `nodes` in the configuration file. */
interface WrittenNode {
  readonly id: string;
  readonly address: EndPoint;
  readonly key?: readonly string[] | undefined;
  /** Whether the node was added after bootstrap. */
  readonly joined?: boolean;
  readonly role?: readonly string[];
  readonly group?: string;
}

const groupName = new t.Type<string, string, unknown>(
  'group',
  (u): u is string => typeof u === 'string' && isGroupName(u),
  (u, c) =>
    typeof u === 'string' && isGroupName(u)
      ? t.success(u)
      : fail(u, c, `must be a name of 1 to 63 lowercase letters, digits, "_" or inner "-", but is ${kindOf(u)}`),
  t.identity,
);

/** One of the roles `names`, or a list of them. */
const roleList = (names: readonly string[]): t.Type<readonly string[], unknown, unknown> => {
  const role = oneOf(names);
  const list = t.readonlyArray(role);
  return new t.Type<readonly string[], unknown, unknown>(
    'roles',
    list.is,
    (u, c) => {
      if (!Array.isArray(u)) return E.map((name: string) => [name])(role.validate(u, c));
      return u.length === 0 ? fail(u, c, `must list at least one of ${names.join(', ')}`) : list.validate(u, c);
    },
    t.identity,
  );
};

const nodesOf = ({ joins, roles, groups }: SystemShape): t.Type<readonly WrittenNode[], unknown, unknown> => {
  const node = exactly(
    'node',
    { id: nameText, address: addressOf('node') },
    {
      key: oneOrMore(publicKey, 2),
      ...(joins === true ? { joined: trueOrFalse } : {}),
      ...(groups === true && { group: groupName }),
      ...(roles && { role: roleList(Object.keys(roles)) }),
    },
    { id: 'give the node a name', address: 'give a host name or an IP address with a port, such as 127.0.0.1:7001' },
  ) as t.Type<WrittenNode, unknown, unknown>;
  return new t.Type<readonly WrittenNode[], unknown, unknown>(
    'nodes',
    (u): u is readonly WrittenNode[] => Array.isArray(u) && u.every((n) => node.is(n)),
    (u, c) => {
      if (!Array.isArray(u))
        return fail(u, c, `must be a list of nodes, each with id and address, but is ${kindOf(u)}`);
      if (u.length === 0) return fail(u, c, 'must list at least one node, but is empty');
      return t.array(node).validate(u, c);
    },
    t.identity,
  );
};

const administrator = addressOf('administrator');

const administrators = new t.Type<readonly EndPoint[], unknown, unknown>(
  'administrators',
  (u): u is readonly EndPoint[] => Array.isArray(u) && u.every((a) => administrator.is(a)),
  (u, c) =>
    Array.isArray(u)
      ? t.array(administrator).validate(u, c)
      : fail(u, c, `must be a list of addresses with ports, but is ${kindOf(u)}`),
  t.identity,
);

/** See `NetworkLimits`. */
const network = exactly(
  'network',
  {},
  {
    datagramBytesMax: setting('datagramBytesMax', 512, 65_507),
    inboxMessagesMax: setting('inboxMessagesMax', 64, 1_048_576),
  },
  {},
);

/** The settings that a system accepts in a cluster configuration. */
export interface SystemShape {
  readonly name: string;
  /** The name in its datagrams, if that is not `name`. */
  readonly wireName?: string;
  /** The names of the built-in applications that the system can replicate. May be empty. */
  readonly applications: readonly string[];
  /** Whether `application` may also be the path of a module that exports an application. */
  readonly applicationFiles?: boolean;
  readonly parameters: ParameterTable;
  /** Whether the configuration may list `administrators`. With `'own'`, the list may differ between nodes. */
  readonly administrators?: boolean | 'own';
  /**
   * Whether `administrators` may change on a running cluster. A node then appends 16 reserved addresses to the list in
   * the constants, and presents added administrators under those. The protocol must treat all administrators alike.
   */
  readonly changesAdministrators?: boolean;
  /** Whether nodes can be added after bootstrap. */
  readonly joins?: boolean;
  /** The roles that the configuration can give a node; absent if all nodes are alike. */
  readonly roles?: RoleTable | undefined;
  /** Whether every node has a `group`, whose nodes replicate one host. The schema must then include `groupSchema`. */
  readonly groups?: boolean;
}

const parameterOf = (key: string, parameter: Parameter): t.Mixed => {
  const [, min, max] = parameter;
  const names = choicesOf(parameter);
  if (names === undefined) return setting(key, min, max);
  const validate = (u: unknown, c: t.Context) =>
    E.map((name: string) => names.indexOf(name))(oneOf(names).validate(typeof u === 'boolean' ? String(u) : u, c));
  return new t.Type<number, number, unknown>('choice', wholeNumber(min, max).is, validate, t.identity);
};

const parametersOf = (shape: SystemShape) =>
  exactly(
    'parameters',
    {},
    Object.fromEntries(
      Object.entries(configurableParameters(shape)).map(([key, parameter]): [string, t.Mixed] => [
        key,
        parameterOf(key, parameter),
      ]),
    ),
    {},
  );

/** The file of a cluster of the system `shape`; `systems` are the names of all. A spec checks its own deployment. */
export const clusterFileOf = (shape: SystemShape, systems: readonly string[], hasDeployment = false) => {
  const hasApplication = shape.applications.length > 0;
  const application = { application: applicationOf(shape) };
  return exactly(
    'cluster',
    { cluster: nameText, system: oneOf(systems), nodes: nodesOf(shape), ...(hasApplication ? application : {}) },
    {
      parameters: section(parametersOf(shape)),
      network: section(network),
      keys,
      users,
      certificates,
      ...(shape.applicationFiles === true && { tokens, http }),
      bootstrap: trueOrFalse,
      ...(hasDeployment && { deployment: t.unknown }),
      ...((shape.administrators ?? false) === false ? {} : { administrators: section(administrators, []) }),
    },
    {
      cluster: 'give the cluster a name',
      system: `choose one of ${systems.join(', ')}`,
      nodes: 'list the nodes, each with id and address',
      application: `choose the application that ${shape.name} replicates, one of ${shape.applications.join(', ')}${
        shape.applicationFiles === true ? ', or a module of your own such as ./application.js' : ''
      }`,
    },
  );
};
