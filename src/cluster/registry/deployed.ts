/** Loads Modular PlusCal specs as systems. The compiler is loaded only when one is named. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { System } from '../../define/define-system.js';
import { isSpecPath, readConfig, systemIn } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { TextError } from '../../platform/text/text-error.js';
import { E } from '../../spec/prelude.js';
import type { DeploymentReview } from '../../tla/mpcal/assumptions/review.js';

/** Runs `load`, and turns a mistake in a spec, or in the configuration at `path`, into a `UsageError`. */
export const withSpecErrors = async <T>(path: string, load: () => Promise<T>): Promise<T> => {
  const { TlaError } = await import('../../tla/syntax/source.js');
  try {
    return await load();
  } catch (error) {
    if (error instanceof TextError) throw new UsageError(error.in(path));
    throw error instanceof TlaError ? new UsageError(error.message) : error;
  }
};

/** The system of the cluster configuration at `path`, whose contents are `text`. Throws a `UsageError`. */
export const deployedSystemOf = (path: string, text: string): Promise<System> =>
  withSpecErrors(path, async () => (await import('../../tla/mpcal/system.js')).deployedSystem(path, text));

/** The contents of the configuration at `path`, and the absolute path of the spec that it names, if any. */
export const readDeployment = (path: string): { readonly text: string; readonly spec: string | undefined } => {
  const text = readConfig(path);
  if (E.isLeft(text)) throw new UsageError(...text.left);
  const name = systemIn(text.right);
  return { text: text.right, spec: name !== undefined && isSpecPath(name) ? resolve(dirname(path), name) : undefined };
};

/** The assumptions of a configuration whose contents are `text`, if it names a spec. Throws a `UsageError`. */
export const reviewOf = async (path: string, text: string): Promise<DeploymentReview | undefined> => {
  if (!isSpecPath(systemIn(text) ?? '')) return undefined;
  return withSpecErrors(path, async () =>
    (await import('../../tla/mpcal/assumptions/review.js')).reviewDeployment(path, text),
  );
};

/** The `cluster.yaml` beside a spec, if it names that spec. */
export const configBeside = (spec: string): string | undefined => {
  const path = join(dirname(spec), 'cluster.yaml');
  return existsSync(path) && readDeployment(path).spec === resolve(spec) ? path : undefined;
};

/** The system of a cluster configuration, or of a spec that has one beside it. Throws a `UsageError`. */
export const deployedSystemIn = (module: string): Promise<System> => {
  if (!existsSync(module)) throw new UsageError(`${module} does not exist.`);
  const path = isSpecPath(module) ? configBeside(module) : module;
  if (path === undefined)
    throw new UsageError(
      `There is no cluster.yaml beside ${module} that names it. Pass the cluster configuration that has its deployment section instead (docs/pluscal.md).`,
    );
  const { text, spec } = readDeployment(path);
  if (spec === undefined)
    throw new UsageError(
      `The "system" of ${path} is not a .tla file. Pass the name of the system instead of this file.`,
    );
  return deployedSystemOf(path, text);
};
