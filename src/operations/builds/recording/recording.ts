/**
 * What a build has read from outside itself on one node. It may differ between nodes, so the build's ID leaves it out.
 */
import { hash, randomUUID } from 'node:crypto';
import { basename, dirname, relative, sep } from 'node:path';
import type { Surroundings } from '../../../services/modules/shared-objects.js';
import type { Fingerprint } from '../fingerprint.js';
import type { KeptFiles } from '../kept-files.js';

/** The result of a call, or its error. */
export interface Outcome {
  readonly value?: unknown;
  readonly error?: { readonly message: string; readonly [field: string]: unknown };
}

export interface Recording {
  /** The version of Node.js. */
  readonly runtime: string;
  readonly cwd: string;
  /** The environment variables that the build has read, or that its source names. */
  readonly env: Record<string, string>;
  /** For every variable. They show whether one of the others has changed. */
  readonly envDigests: Readonly<Record<string, string>>;
  readonly salt: string;
  /** The results of reading files, resolving modules and asking the operating system. */
  readonly calls: Record<string, Outcome>;
  /** The files that its source names, which a request may read. */
  readonly named: KeptFiles;
  /** Digests of the variables and files that it has read, by their names in messages. */
  readonly seen: Record<string, string>;
  /** The global variables of the program that embeds the node. */
  readonly foreignGlobals: readonly string[];
  /** What all copies in a process share. */
  readonly settings: Readonly<Record<string, string>>;
  /** The samples of each version, oldest first. Release 0.6.0 stored neither this nor the next field. */
  samples?: readonly Fingerprint[];
  /** Whether the build has listed the environment, as it does to copy it. */
  hasListedEnv?: boolean;
}

export const shortDigest = (text: string): string => hash('sha256', text).slice(0, 24);

export const variableWords = (name: string): string => `the environment variable ${name}`;

/** Shells, service managers and container runtimes set these anew at each start. They hold no secrets. */
export const isVolatile = (name: string): boolean =>
  /^(_|(OLD)?PWD|SHLVL|HOSTNAME|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|(MAIN|MANAGER|LISTEN_|WATCHDOG_)PID|NOTIFY_SOCKET|MEMORY_PRESSURE_\w+|XDG_SESSION_ID|SSH_(CLIENT|CONNECTION|TTY|AUTH_SOCK)|INIT_CWD|npm_package_(version|json))$/.test(
    name,
  );

const settingsIn = ({ functions }: Surroundings): Recording['settings'] => {
  const { timeZone, locale } = new Intl.DateTimeFormat().resolvedOptions();
  const added = functions.map((one) => `${one.split(' ')[0]} (${shortDigest(one).slice(0, 6)})`);
  return {
    'the time zone': String(timeZone),
    'the locale': locale,
    'the additions to built-in objects': added.join(', ') || 'none',
  };
};

/** A recording in which nothing has been read yet. */
export const newRecording = (surroundings: Surroundings, named: KeptFiles): Recording => {
  const salt = randomUUID();
  const digests = Object.entries(surroundings.env).map(([name, value]) => [name, shortDigest(salt + value)]);
  return {
    runtime: process.versions.node,
    cwd: process.cwd(),
    env: {},
    envDigests: Object.fromEntries(digests),
    salt,
    calls: {},
    named,
    seen: {},
    foreignGlobals: surroundings.globals.map(([, key]) => (typeof key === 'string' ? key : `@@${key.description}`)),
    settings: settingsIn(surroundings),
  };
};

/** Why this process cannot replay `recording`, as a clause; `undefined` if it can. */
export const otherSetting = ({ settings }: Recording, surroundings: Surroundings): string | undefined => {
  const now = settingsIn(surroundings);
  const name = Object.keys(settings).find((one) => settings[one] !== now[one]);
  return name && `it ran with ${name} ${settings[name]}, and this process has ${now[name]}`;
};

/** The variables whose values `recording` does not keep, and that this process has with another value or not at all. */
export const changedUnkept = ({ env, envDigests, salt }: Recording, now: Surroundings): readonly string[] =>
  Object.keys(envDigests).filter(
    (name) => !isVolatile(name) && !Object.hasOwn(env, name) && shortDigest(salt + now.env[name]) !== envDigests[name],
  );

/** The names and the contents of the files that the source names. `root` is the application's directory. */
const namedIn = ({ named }: Recording, root: string) => {
  const nameOf = (path: string): string => ((path + sep).startsWith(root + sep) ? relative(root, path) || '.' : path);
  return {
    texts: new Map(Object.entries(named.texts).map(([file, text]) => [nameOf(file), text])),
    listings: new Map(Object.entries(named.listings).map(([directory, names]) => [nameOf(directory), names])),
  };
};

/**
 * The variables and files that differ between two recordings of the same code. `roots` are the application's
 * directories, because each release may have its own.
 */
export const changedInputs = (before: Recording, now: Recording, roots: readonly [string, string]): string[] => {
  const [was, is] = [namedIn(before, roots[0]), namedIn(now, roots[1])];
  const changedFrom = (one: typeof was, other: typeof was): readonly string[] =>
    [...one.texts].flatMap(([file, text]) => {
      const isAbsent = other.listings.get(dirname(file))?.includes(basename(file)) === false;
      return isAbsent || (other.texts.get(file) ?? text) !== text ? `the file ${file}` : [];
    });
  const read = Object.keys(now.seen).filter((name) => name in before.seen && before.seen[name] !== now.seen[name]);
  const variables = Object.keys({ ...before.env, ...now.env })
    .filter((name) => !isVolatile(name) && before.env[name] !== now.env[name])
    .map(variableWords);
  return [...new Set([...read, ...variables, ...changedFrom(was, is), ...changedFrom(is, was)])];
};
