/**
 * What a build has read from outside itself on one node. It may differ between nodes, so the build's ID leaves it out.
 */
import { hash } from 'node:crypto';
import type { Surroundings } from '../../../services/modules/shared-objects.js';
import type { KeptFiles } from '../kept-files.js';

/** The result of a call, or its error. */
export interface Outcome {
  readonly value?: unknown;
  readonly error?: { readonly message: string; readonly [field: string]: unknown };
}

export interface Recording {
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
  /** The global variables of the program that embeds the node. */
  readonly foreignGlobals: readonly string[];
  /** What all copies in a process share. */
  readonly settings: Readonly<Record<string, string>>;
  /** Release 0.6.0 stored neither this nor the next field. Only its presence matters. */
  readonly samples?: unknown;
  /** Whether the build has listed the environment, as it does to copy it. */
  readonly hasListedEnv?: boolean;
}

export const shortDigest = (text: string): string => hash('sha256', text).slice(0, 24);

const settingsIn = ({ functions }: Surroundings): Recording['settings'] => {
  const { timeZone, locale } = new Intl.DateTimeFormat().resolvedOptions();
  const added = functions.map((one) => `${one.split(' ')[0]} (${shortDigest(one).slice(0, 6)})`);
  return {
    'the time zone': String(timeZone),
    'the locale': locale,
    'the additions to built-in objects': added.join(', ') || 'none',
  };
};

/** Why this process cannot replay `recording`, as a clause; `undefined` if it can. */
export const otherSetting = ({ settings }: Recording, surroundings: Surroundings): string | undefined => {
  const now = settingsIn(surroundings);
  const name = Object.keys(settings).find((one) => settings[one] !== now[one]);
  return name && `it ran with ${name} ${settings[name]}, and this process has ${now[name]}`;
};
