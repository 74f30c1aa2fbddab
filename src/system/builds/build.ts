/** A build is a user's module with all its imports, except Ironkeel and Node (docs/adr/0060-stored-builds.md). */
import { hash } from 'node:crypto';

export interface BuildModule {
  /** The file's name without its directory, for stack traces. */
  readonly name: string;
  readonly format: 'module' | 'typescript' | 'commonjs' | 'json';
  readonly source: string;
  /** For each specifier, the index of a module of the build, or the specifier of one of Ironkeel or Node. */
  readonly imports: Readonly<Record<string, number | string>>;
  /** The names under which Node offers a CommonJS module's exports to an ES module. */
  readonly exportNames?: readonly string[];
}

export interface Build {
  /** The first one is the entry. */
  readonly modules: readonly BuildModule[];
  /** The name of the entry's export that the cluster runs. */
  readonly exported: string;
}

/** The limit on the source text of one build. */
export const buildBytesMax = 32 * 2 ** 20;

/**
 * A positive 48-bit hash, which depends neither on directories nor on the version of Node. Logs and data directories
 * store it, so the function must never change.
 */
export const buildId = ({ modules, exported }: Build): number => {
  const text = JSON.stringify([exported, modules.map(({ format, source, imports }) => [format, source, imports])]);
  return Number.parseInt(hash('sha256', text).slice(0, 12), 16) || 1;
};

/** Whether a module is outside strict mode, where JavaScript ignores a write to a frozen object. */
export const hasSloppyCode = ({ modules }: Build): boolean =>
  modules.some(
    ({ format, source }) =>
      format === 'commonjs' && !/^['"]use strict['"]/.test(source.replace(/^(\s+|\/\/.*|\/\*[\s\S]*?\*\/)*/, '')),
  );
