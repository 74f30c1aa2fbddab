/**
 * Lets a changed file or variable wait for a switch, like an edit (docs/adr/0060-stored-builds.md). The earlier
 * recording becomes a stored build with an ID of its own, which stands in for the active one on this node only.
 */

import { hash } from 'node:crypto';
import { dirname, relative, resolve } from 'node:path';
import { problemText } from '../../../platform/problem.js';
import { E } from '../../../spec/prelude.js';
import { type Build, buildId } from '../build.js';
import { writeBuild } from '../build-files.js';
import { rootOf } from '../file-keeper.js';
import type { Fingerprint } from '../fingerprint.js';
import { changedInputs, variableWords } from '../recording/recording.js';
import type { ServiceCode } from '../service-code.js';

/** What peers learn of a pending change. It holds no value, and no digest of one. */
export interface PendingInputs {
  /** The kinds of all inputs that differ from the earlier recording. */
  readonly kinds: readonly string[];
  /** The samples of the earlier recording. */
  readonly samples?: readonly Fingerprint[] | undefined;
}

/** Nodes may keep the same file under different names, so all files are of one kind. */
export const kindOf = (input: string): string => (input.startsWith(variableWords('')) ? input : 'a file');

/** The inputs that differ between two recordings of one build. `now` is this process's. */
export const changesBetween = (before: Build, now: Build): readonly string[] => {
  if (before.recording === undefined || now.recording === undefined) return [];
  const [was = '', is = ''] = [before, now].map(({ modules }) => modules[0]?.path);
  const root = rootOf(is);
  // The earlier release's directory may be gone.
  return changedInputs(before.recording, now.recording, [resolve(dirname(was), relative(dirname(is), root)), root]);
};

/**
 * Stores and loads `earlier`, the configured build with its last recording, and lets recovery run it in place of the
 * configured one. `Left`: why it cannot run, as a clause.
 */
export const keepEarlier = async (
  { configured, deployment, stored, store }: ServiceCode,
  directory: string,
  earlier: Build,
): Promise<E.Either<string, void>> => {
  // The salt is random. Release 0.6.0 takes the result for any other build, so a rollback can replay the WAL.
  const build = { ...earlier, further: hash('sha256', `${earlier.recording?.salt}`), original: configured.id };
  const id = buildId(build);
  if (!stored.has(id)) {
    const written = writeBuild(directory, build);
    if (E.isLeft(written)) return E.left(problemText(written.left));
    deployment.unloaded.add(id);
    await store?.loadPending(id);
  }
  const loaded = stored.get(id);
  const why = loaded && E.isLeft(loaded) ? loaded.left : store?.open.get(id)?.why;
  if (why !== undefined) return E.left(why);
  deployment.renamed.set(configured.id, id);
  return E.right(undefined);
};
