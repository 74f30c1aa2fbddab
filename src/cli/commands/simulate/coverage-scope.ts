/** Decides which source files `simulate --coverage` reports. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { builtInPart, checking, layerOf } from '../../../cluster/registry/source-parts.js';
import { moduleOf } from '../../../cluster/registry/systems.js';
import { UsageError } from '../../../platform/outcome.js';
import { ownDirectory } from '../../../services/modules/hooks.js';
import { isDeployed, isModulePath } from '../../../services/modules/modules.js';

/** The files of a report. */
export interface CoverageScope {
  /** The part of the system that a source file belongs to; `undefined` if it is not reported. */
  readonly partOf: (path: string) => string | undefined;
  /** The files that the user asked for, which count even if they are never loaded. */
  readonly included: readonly string[];
}

const ownRoot = fileURLToPath(ownDirectory).replace(/dist[\\/]$/, '');

const below = (directory: string, path: string): string => relative(directory, path).replaceAll(sep, '/');

const isOwn = (path: string): boolean => /^(dist\/)?(bin|src|systems)\//.test(below(ownRoot, path));

/** The name of a file in the report. */
export const shownPath = (path: string): string => below(isOwn(path) ? ownRoot : process.cwd(), path);

const userPart = (module: string, otherwise: string, path: string): string | undefined => {
  const name = below(dirname(module), path);
  const isCheck = otherwise === 'system' && checking.test(name);
  if (path !== module && (isOwn(path) || name.includes('node_modules/') || isCheck)) return undefined;
  // The dependencies of an installed system are beside it.
  if (module.includes(`${sep}node_modules${sep}`) && packageOf(path) !== packageOf(module)) return undefined;
  return layerOf(name) ?? otherwise;
};

const packageOf = (path: string): string | undefined => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(path)?.[0];

const sourcesIn = (given: string): readonly string[] => {
  if (!existsSync(given)) throw new UsageError(`--coverage-include names ${given}, which does not exist.`);
  const path = realpathSync(given);
  const names = statSync(path).isDirectory() ? readdirSync(path, { recursive: true, encoding: 'utf8' }) : [''];
  const sources = names
    .filter((name) => !name.includes('node_modules'))
    .map((name) => join(path, name))
    .filter((file) => /(?<!\.d|\.test)\.[cm]?[jt]s$/.test(file) && statSync(file).isFile());
  if (sources.length > 0) return sources;
  throw new UsageError(`--coverage-include names ${given}, which has no TypeScript or JavaScript source.`);
};

/** The user's own modules if there are any, or else the built-in system's. Throws a `UsageError`. */
export const coverageScope = (
  system: string,
  application: string | undefined,
  includes: readonly string[],
): CoverageScope => {
  if (isDeployed(system))
    throw new UsageError(
      '--coverage needs a system in TypeScript or JavaScript. For a PlusCal spec, omit it and read "actions never taken".',
    );
  const included = new Map(includes.flatMap((given) => sourcesIn(given).map((path) => [path, given] as const)));
  const fileOf = (name: string): string | undefined => {
    const file = moduleOf(name)?.split('#')[0];
    return file && realpathSync(file);
  };
  const [ofSystem, ofApplication] = [fileOf(system), application && isModulePath(application) && fileOf(application)];
  const partOf = (path: string): string | undefined => {
    if (ofSystem && path !== ofApplication) return userPart(ofSystem, 'system', path);
    if (ofApplication) return userPart(ofApplication, 'application', path);
    return builtInPart(system, application, below(ownRoot, path).replace(/^dist\//, ''));
  };
  return { partOf: (path) => partOf(path) ?? included.get(path), included: [...included.keys()] };
};
