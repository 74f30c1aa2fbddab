/** Loads a service's configured build, and the stored builds of a data directory. */
import { resolve } from 'node:path';
import type { Term } from '../../bootstrap/messages.js';
import { systemDisk } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import { readIdentity } from '../../storage/identity.js';
import { readCodeFile } from '../code-guard/code-file.js';
import { type AnyService, isService } from '../service/api.js';
import { definitionOf } from '../service/definition.js';
import { buildId, hasSloppyCode } from './build.js';
import { buildPath, readBuild, storedBuilds } from './build-files.js';
import { captureApart } from './capture.js';
import { Deployment } from './deployment.js';
import type { ConfiguredBuild, LoadedBuild, ServiceCode } from './service-code.js';
import { importBuild } from './stored-copy.js';

/** The build of `api`, which is an export of the copy `copy` of `file`. */
export const configuredBuild = async (
  api: AnyService,
  file: string,
  exported: string,
  copy: string,
): Promise<ConfiguredBuild> => {
  const { modules, gap } = await captureApart(file, copy);
  const source = { modules, exported };
  return { id: buildId(source), latest: definitionOf(api), isSloppy: hasSloppyCode(source), source, gap };
};

/** Why a stored copy could not replace the build. If the text leaves a doubt, this loads such a copy to find out. */
export const whyNotStorable = async ({ source, gap }: ConfiguredBuild): Promise<string | undefined> => {
  if (gap !== undefined || source === undefined) return gap ?? 'it was not loaded from a file';
  if (source.modules.every((one) => one.format !== 'commonjs' && !one.source.includes('import.meta'))) return undefined;
  const copy = await importBuild(source, '/stored-build');
  return E.isLeft(copy) ? `a copy of its modules does not load (${copy.left})` : undefined;
};

const loadStored = async (directory: string, id: number): Promise<E.Either<string, LoadedBuild>> => {
  const [build, path] = [readBuild(directory, id), resolve(buildPath(directory, id))];
  if (E.isLeft(build)) return build;
  const api = await importBuild(build.right, path);
  if (E.isLeft(api) || !isService(api.right))
    return E.left(`${path} cannot be loaded (${E.isLeft(api) ? api.left : 'it exports no service'})`);
  return E.right({ id, latest: definitionOf(api.right), isSloppy: hasSloppyCode(build.right) });
};

/** Where a process finds the builds of its data. */
export interface BuildSource {
  readonly directory?: string | undefined;
  /** Further directories with builds of the same cluster. */
  readonly others?: readonly string[];
  /** Whether the directory came over the network. No code is loaded from it then. */
  readonly isCopy?: boolean;
  /** The settings under which the data was written; by default those of the directory. */
  readonly terms?: readonly Term[];
  /** Whether a missing build is an error, because no digest would show that other code has other results. */
  readonly isStrict?: boolean;
}

/** Recovery reports an identity or a record that cannot be read. */
const deploymentFrom = ({ directory, terms, isStrict }: BuildSource): Deployment => {
  const deployment = new Deployment();
  const orNothing = <A>(read: (from: string) => E.Either<string, A>): A | undefined => {
    const result = directory === undefined ? undefined : E.tryCatch(() => read(directory), String);
    return result && E.isRight(result) && E.isRight(result.right) ? result.right.right : undefined;
  };
  const record = orNothing(readCodeFile);
  const settings = terms ?? orNothing((from) => readIdentity(systemDisk, from))?.terms;
  const version = Number(
    settings
      ?.find(({ name }) => name === 'application')
      ?.value.split(' ')
      .at(-1),
  );
  deployment.firstVersion = Number.isNaN(version) ? record?.firstVersion : version;
  deployment.record = record?.deployment ?? deployment.record;
  deployment.isLenient = isStrict !== true;
  return deployment;
};

/** Returns the function that gives a copy of the application its stored builds. Each `side` gets its own instances. */
export const buildLoader = (source: BuildSource): ((code: ServiceCode, side: string) => Promise<void>) => {
  const { directory, others = [] } = source;
  const deployment = deploymentFrom(source);
  const sides = new Map<string, Map<number, E.Either<string, LoadedBuild>>>();
  return async (code, side) => {
    const stored = sides.get(side) ?? new Map();
    sides.set(side, stored);
    code.stored = stored;
    code.deployment = deployment;
    if (directory === undefined || source.isCopy === true) return;
    for (const from of [directory, ...others])
      for (const id of storedBuilds(from))
        if (id !== code.configured.id && !stored.has(id)) stored.set(id, await loadStored(from, id));
  };
};
