/** What the subcommands of `ironkeel credential` share. */
import { UsageError } from '../../../platform/outcome.js';
import { parseYaml } from '../../../platform/text/yaml.js';
import type { FileChanges, Secrecy } from '../config/file-changes.js';
import type { Site } from '../config/site.js';

/** The flags of `credential add` that limit or widen a credential. */
export interface Rights {
  readonly only?: 'read' | 'backup';
  readonly requests?: readonly string[];
  readonly administrator?: boolean;
}

/** What the operator has to do after one step of a change. */
export interface Step {
  /** What the command did, as a sentence. */
  readonly done: string;
  /** The files of single nodes that changed, by node. Each is read at a reload. */
  readonly ofNodes?: readonly (readonly [node: string, ...files: string[]])[];
  /** What to do once every node has reloaded, as a sentence. */
  readonly afterwards?: string;
  /** The subcommand that continues the change. */
  readonly next?: 'switch' | 'retire';
}

/** A row of `credential list`. */
export interface Listed {
  readonly name: string;
  readonly rights: string;
  /** A certificate's last day. */
  readonly expires?: string | undefined;
  /** The subcommand that continues an unfinished change. */
  readonly next?: Step['next'];
}

type Verb = (site: Site, name: string) => Step | Promise<Step>;

/** One kind of credential. Its functions change `site.files` in memory, and throw a `UsageError`. */
export interface Kind {
  readonly list: (site: Site) => readonly Listed[];
  readonly add: (site: Site, name: string, rights: Rights) => Step | Promise<Step>;
  readonly renew: Verb;
  readonly switch: Verb;
  readonly retire: Verb;
  readonly revoke: Verb;
}

export const refused = (why: string): UsageError => new UsageError(`Nothing was changed: ${why}.`);

export const unfinished = (subject: string, next: string): UsageError =>
  refused(`the last change of ${subject} is not finished. Continue it with: ironkeel credential ${next} ${subject}`);

export const notChanging = (subject: string): UsageError =>
  refused(`${subject} is not being changed. Start with: ironkeel credential renew ${subject}`);

export const needsNoSwitch = (subject: string): UsageError =>
  refused(
    `only a node's key and the authority are switched. Run "ironkeel credential list" for the state of ${subject}`,
  );

/** Changes the text of the cluster configuration. */
export const editConfig = ({ deployment, files }: Site, edit: (text: string) => string): void =>
  files.replace(deployment.config, edit(files.textOf(deployment.config)), 'public');

/** The value at `path` in the configuration with the changes so far. Every scalar is text. */
export const writtenAt = ({ deployment, files }: Site, path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>(
    (value, step) => (value instanceof Object && Object.hasOwn(value, step) ? Reflect.get(value, step) : undefined),
    parseYaml(files.textOf(deployment.config), () => true).value,
  );

/** Where a replaced or revoked file stays, until its next change. */
export const previousPathOf = (path: string): string => `previous/${path.split('/').at(-1)}`;

/** Copies a file into `previous`, if it exists. */
export const keepPrevious = (files: FileChanges, path: string, secrecy: Secrecy): void => {
  if (!files.has(path)) return;
  if (!files.has('previous/.gitignore')) files.add('previous/.gitignore', '*\n', 'public');
  files.replace(previousPathOf(path), files.textOf(path), secrecy);
};

/** Replaces a file, or deletes it if there is no `text`. Its old text stays in `previous`. */
export const supersede = (files: FileChanges, path: string, text: string | undefined, secrecy: Secrecy): void => {
  keepPrevious(files, path, secrecy);
  if (text !== undefined) files.replace(path, text, secrecy);
  else if (files.has(path)) files.remove(path);
};

/** Throws unless `path` is free. */
export const assertFree = (files: FileChanges, path: string): void => {
  if (files.has(path)) throw refused(`${path} exists. Choose another name, or move that file`);
};
