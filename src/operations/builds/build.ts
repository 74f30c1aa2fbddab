/** A build is a user's module with all its imports, except Ironkeel and Node. */
import { hash } from 'node:crypto';
import type { KeptFiles } from './kept-files.js';
import type { Recording } from './old-logs/recording.js';

export interface BuildModule {
  /** The file's name without its directory, for stack traces. */
  readonly name: string;
  readonly format: 'module' | 'typescript' | 'commonjs' | 'json';
  readonly source: string;
  /** For each specifier, the index of a module of the build, or the specifier of one of Ironkeel or Node. */
  readonly imports: Readonly<Record<string, number | string>>;
  /** The names under which Node offers a CommonJS module's exports to an ES module. */
  readonly exportNames?: readonly string[];
  /** The file on this node. Release 0.5.0 did not store it. */
  readonly path?: string;
  /** The text that Node got from a loader, if that is not `source`. */
  readonly compiled?: string;
}

export interface Build {
  /** The first one is the entry. */
  readonly modules: readonly BuildModule[];
  /** The name of the entry's export that the cluster runs. */
  readonly exported: string;
  /**
   * A digest of the code that `modules` leave out, such as the files that a computed `require` can reach. If it is
   * absent, the build runs by the rules of release 0.5.0: a `require` in a request loads a second instance.
   */
  readonly further?: string | undefined;
  /** That code. Release 0.5.0 stored none. */
  readonly kept?: KeptFiles | undefined;
  /** Absent in the builds of release 0.5.0, and in those beside an audit journal. */
  readonly recording?: Recording | undefined;
  /** Set if this is the build `original` with a recording that a later start has replaced. */
  readonly original?: number;
}

/** The limit on one build, with its recording. */
export const buildBytesMax = 32 * 2 ** 20;

/**
 * A positive 48-bit hash, which depends neither on directories nor on the version of Node. Logs and data directories
 * store it, so the function must never change.
 */
export const buildId = ({ modules, exported, further }: Build): number => {
  const parts = modules.map(({ format, source, imports }) => [format, source, imports]);
  const text = JSON.stringify([exported, parts, ...(further === undefined ? [] : [further])]);
  return Number.parseInt(hash('sha256', text).slice(0, 12), 16) || 1;
};

const isSloppy = (source: string): boolean =>
  !/^['"]use strict['"]/.test(source.replace(/^(\s+|\/\/.*|\/\*[\s\S]*?\*\/)*/, ''));

/**
 * Whether a module is outside strict mode, where JavaScript ignores a write to a frozen object. The files that the
 * application gets from `createRequire` count too, except under the rules of release 0.5.0, whose logs keep their
 * results.
 */
export const hasSloppyCode = ({ modules, further, kept }: Build): boolean =>
  modules.some(({ format, source }) => format === 'commonjs' && isSloppy(source)) ||
  (further !== undefined &&
    modules.some((module) => isEsModule(module) && canRequire(module) && !isInstalled(module.path)) &&
    Object.entries(kept?.texts ?? {}).some(([file, text]) => !file.endsWith('.json') && isSloppy(text)));

export const isEsModule = ({ format }: BuildModule): boolean => format === 'module' || format === 'typescript';

/** Whether a module has `require`, or can make it. */
export const canRequire = ({ format, imports }: BuildModule): boolean =>
  format === 'commonjs' || Object.values(imports).includes('node:module');

/** Whether a file belongs to an installed package. */
export const isInstalled = (file = ''): boolean => /[\\/]node_modules[\\/]/.test(file);
