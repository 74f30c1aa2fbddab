/** The code that a worker was started with. A campaign can select among it by digest, but can never add to it. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { moduleOf, systemNames } from '../../cluster/registry/systems.js';
import { UsageError } from '../../platform/outcome.js';
import { packageRoot } from '../../platform/package-root.js';
import { buildDigest, moduleDigest } from '../../tools/campaign/digests.js';
import type { LocalNames } from '../../tools/campaign/kind.js';
import type { Campaign } from '../../tools/campaign/records.js';
import type { WorkerCode } from '../../tools/campaign/worker-code.js';

/** Mutants need the TypeScript compiler, so their code is only in a source checkout. */
export const mutantsScript: string = join(packageRoot, 'scripts/mutants/judge.mjs');

/** The digest of the module that `name` means here. Throws a `UsageError` if there is none. */
export const digestOfNamed = (name: string): string => {
  const module = moduleOf(name);
  const digest = module === undefined ? undefined : moduleDigest(module);
  if (digest === undefined) throw new UsageError(`There is no module ${name}. Pass a path such as ./system.ts.`);
  return digest;
};

/** The digests of those of `names` that are modules and not built in. */
export const digestsOf = (names: readonly (string | undefined)[]): Record<string, string> =>
  Object.fromEntries(
    names.flatMap((name) => (name === undefined || moduleOf(name) === undefined ? [] : [[name, digestOfNamed(name)]])),
  );

/** Translates a name from the queue. Throws a `UsageError` unless it is a built-in system or one of `names`. */
export const localName = (names: LocalNames, name: string): string => {
  if (Object.hasOwn(names, name)) return names[name] as string;
  if (systemNames().includes(name) && moduleOf(name) === undefined) return name;
  throw new UsageError(`it names ${name}, which this worker was not started with.`);
};

/** Ironkeel's build and the worker's modules, as they were at its start. */
export class LocalCode implements WorkerCode {
  readonly jobModule: URL = new URL('./job-main.js', import.meta.url);
  readonly kindOf: WorkerCode['kindOf'];
  readonly build: string = buildDigest();
  readonly #byDigest: ReadonlyMap<string, string>;

  /** The systems of a custom command line need not be among `modules`. */
  constructor(modules: readonly string[], kindOf: WorkerCode['kindOf']) {
    this.kindOf = kindOf;
    const named = systemNames().filter((name) => moduleOf(name) !== undefined);
    const all = [...modules, ...named, ...(existsSync(mutantsScript) ? [mutantsScript] : [])];
    this.#byDigest = new Map(all.map((name) => [digestOfNamed(name), name]));
  }

  mismatch({ build, modules, kind }: Campaign): string | undefined {
    if (build !== this.build)
      return `it needs Ironkeel build ${build}, but this worker has ${this.build}, so start a worker from the submitter's build.`;
    const [name] = Object.entries(modules).find(([, digest]) => !this.#byDigest.has(digest)) ?? [];
    if (name === undefined) return undefined;
    if (kind === 'mutants') return "it needs the submitter's scripts/mutants, so start a worker in the same checkout.";
    return `it needs the submitter's version of ${name}, so start a worker with --module and that version.`;
  }

  namesFor({ modules }: Campaign): LocalNames {
    return Object.fromEntries(
      Object.entries(modules).map(([name, digest]) => [name, this.#byDigest.get(digest) ?? '']),
    );
  }

  requireUnchanged({ modules }: Campaign): void {
    const isSame = (digest: string): boolean =>
      moduleDigest(moduleOf(this.#byDigest.get(digest) ?? '') ?? '') === digest;
    if (buildDigest() !== this.build || !Object.values(modules).every(isSame))
      throw new UsageError('The code on disk has changed since this worker started, so restart the worker.');
  }
}
