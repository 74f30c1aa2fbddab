/** Records the configured build, by loading one more copy that passes its reads on to the process and notes them. */
import { createRequire } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../platform/package-root.js';
import { isService } from '../../../services/api.js';
import { nameOf, type Surroundings } from '../../../services/modules/shared-objects.js';
import { E } from '../../../spec/prelude.js';
import { type Build, type BuildModule, buildBytesMax, isInstalled } from '../build.js';
import type { Captured } from '../capture.js';
import { type Copy, loadCopy } from '../copy/stored-copy.js';
import { rootOf } from '../file-keeper.js';
import { installedAt, manifestIn } from '../further-code.js';
import { namedFiles, variableNamer } from './named-inputs.js';
import { isVolatile, newRecording, type Recording, variableWords } from './recording.js';

export interface Recorded {
  readonly build: Build & { readonly recording: Recording };
  /** The copy that made the recording. Its requests have no effects. */
  readonly copy: Copy;
}

const machineFacts = ['arch', 'endianness', 'homedir', 'hostname', 'platform', 'release', 'tmpdir', 'type'] as const;
const processFacts = ['argv', 'execArgv', 'execPath', 'title'] as const;

const tooLarge = `it has more than ${buildBytesMax / 2 ** 20} MiB of source text and files`;

/** In a stored copy, that function would fail without a trace in the recording. */
const resolvesLater = ({ path, source }: BuildModule): boolean =>
  !isInstalled(path) && source.includes('import.meta.resolve(');

/** The CommonJS files that Ironkeel's dependencies have loaded. An installer gives the application the same copies. */
const ownFiles = (): ReadonlySet<string> => {
  const from = join(packageRoot, 'package.json');
  const roots = Object.keys(manifestIn(packageRoot).dependencies ?? {}).map((name) => installedAt(from, name));
  const loaded = Object.entries(createRequire(from).cache);
  const own = new Set(loaded.flatMap(([file, one]) => (one && roots.includes(rootOf(file)) ? [one] : [])));
  for (const { children } of own) for (const child of children) own.add(child);
  return new Set([...own].map(({ filename }) => filename));
};

const sharedInstance = (files: Iterable<string>, { sharedFiles }: Surroundings): string | undefined => {
  const shared = [...files].filter((one) => sharedFiles.has(one) && !one.endsWith('.json'));
  const own = shared.length === 0 ? undefined : ownFiles();
  const file = shared.find((one) => !own?.has(one));
  return file && `it shares the instance of ${file} with the program that embeds it`;
};

/** Adds what a request may read later, and takes out the variables that were only copied with all others. */
const complete = ({ modules }: Build, recording: Recording, { env }: Surroundings): void => {
  const isNamed = variableNamer(modules);
  const read = Object.keys(recording.env);
  const hasCopiedAll = recording.hasListedEnv && 2 * read.length > Object.keys(env).length;
  for (const name of hasCopiedAll ? read.filter((one) => !isNamed(one)) : []) {
    if (!isVolatile(name)) delete recording.env[name];
    delete recording.seen[variableWords(name)];
  }
  for (const [name, value = ''] of Object.entries(env)) if (isNamed(name)) recording.env[name] = value;
  for (const name of machineFacts) recording.calls[`os.${name}()`] ??= { value: os[name]() };
  for (const name of processFacts.filter((one) => modules.some(({ source }) => source.includes(`.${one}`))))
    recording.calls[`process.${name}`] ??= { value: process[name] };
};

/**
 * `Left` says why the build is open. `onOutsideUse` is called if a later request of the copy tries to have an effect.
 */
export const recordBuild = async (
  source: Build,
  captured: Captured,
  surroundings: Surroundings,
  onOutsideUse: (name: string) => void,
): Promise<E.Either<string, Recorded>> => {
  const [patch] = surroundings.patches;
  const paths = source.modules.map(({ path = '' }) => path);
  const obstacle =
    captured.gap ??
    (captured.bytes > buildBytesMax ? tooLarge : undefined) ??
    (source.modules.some(resolvesLater) ? 'it calls import.meta.resolve' : undefined) ??
    (patch && `it changes ${nameOf(patch)}`) ??
    sharedInstance(paths, surroundings);
  if (obstacle !== undefined) return E.left(obstacle);
  const recording = newRecording(surroundings, namedFiles(source.modules));
  // The configured code must get the same text as a stored copy, even if a deployment replaces the file.
  captured.index.add(recording.named);
  const build = { ...source, recording };
  const loaded = await loadCopy(build, { surroundings, recordsIn: rootOf(paths[0] ?? ''), onOutsideUse });
  if (E.isLeft(loaded)) return loaded;
  const copy = loaded.right;
  if (!isService(copy.exported)) return E.left('a copy of it exports no service');
  complete(source, recording, surroundings);
  const [written] = copy.enclosure.patches;
  const why =
    (written && `it changes ${nameOf(written)}`) ??
    (captured.bytes + JSON.stringify(recording.calls).length > buildBytesMax ? tooLarge : undefined) ??
    sharedInstance(copy.linker.files, surroundings);
  return why === undefined ? E.right({ build, copy }) : E.left(why);
};
