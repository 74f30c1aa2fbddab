/** Runs the builds that releases 0.5.0 to 0.9.0 stored, for the log entries that were written under them. */
import { resolve } from 'node:path';
import type { Problem } from '../../../platform/problem.js';
import { isService } from '../../../services/api.js';
import { definitionOf } from '../../../services/definition.js';
import type { Around } from '../../../services/modules/late-require.js';
import { E } from '../../../spec/prelude.js';
import { OutsideRecording } from '../../../spec/stop-node.js';
import { type Build, canRequire, hasSloppyCode } from '../build.js';
import { type ActiveCode, type BuildSource, buildName, unstoredBuild } from '../deployment.js';
import type { CodeRecord, DeploymentRecord } from '../guard/code-file.js';
import type { BuildOrigin, ConfiguredBuild, LoadedBuild, OldBuilds } from '../service-code.js';
import { wrapService } from '../wrap-service.js';
import { buildPath, isPending, readBuild, readOpenBuild, removeBuilds, storedBuilds } from './build-files.js';
import { type Copy, loadCopy } from './stored-copy.js';

type Loaded = E.Either<string, LoadedBuild>;

const textsOf = ({ modules, exported }: Build): string =>
  JSON.stringify([exported, modules.map(({ source }) => source).sort()]);

/** Stops the node once the copy has lacked anything, even if a library has caught that error. */
const stopping =
  ({ enclosure, inputs }: Copy, id: number, isFirstFormat: boolean): Around =>
  (call) => {
    const outcome = E.tryCatch(
      () => enclosure.around(call),
      (error) => error,
    );
    // Release 0.5.0 went on after a failed `require`, and its WAL must replay with those results.
    if (inputs.fault !== undefined && !isFirstFormat)
      throw new OutsideRecording(
        `the stored build ${buildName(id)} ${inputs.fault}, which is not part of its recording. Start this node with that build's code, and deploy other code after the upgrade of Ironkeel`,
      );
    if (E.isLeft(outcome)) throw outcome.left;
    return outcome.right;
  };

export class StoredBuilds implements OldBuilds {
  readonly #configured: ConfiguredBuild;
  readonly #source: BuildSource;
  readonly #record: DeploymentRecord;
  readonly #builds = new Map<number, Loaded>();
  /** For each build that is another one with an earlier recording, the ID of that other one. */
  readonly #originals = new Map<number, number>();
  /** Whether a release before 0.6.0 may have written a part of the log. */
  readonly #hasEarlierLog: boolean;
  #isUsed = false;

  private constructor(configured: ConfiguredBuild, source: BuildSource, record: CodeRecord | undefined) {
    const { directory } = source;
    const formerId = configured.origin?.former?.id ?? unstoredBuild;
    this.#configured = configured;
    this.#source = source;
    this.#record = record?.deployment ?? { recent: [], standIns: {} };
    this.#hasEarlierLog =
      directory !== undefined && (record?.sampler === undefined || storedBuilds(directory).includes(formerId));
  }

  /** `record` is that of the source's directory. */
  static async load(configured: ConfiguredBuild, source: BuildSource, record?: CodeRecord): Promise<StoredBuilds> {
    const { directory, others = [], isCopy, isNode } = source;
    const { origin } = configured;
    const builds = new StoredBuilds(configured, source, record);
    if (isNode !== true || builds.#hasEarlierLog) await builds.#loadFormer();
    if (origin === undefined || directory === undefined || isCopy === true) return builds;
    for (const from of [directory, ...others])
      for (const id of storedBuilds(from)) {
        // A build that the node has never executed may have been rolled back because it hangs.
        const isNeeded = id !== configured.id && !builds.#builds.has(id) && !(isNode === true && isPending(from, id));
        if (isNeeded) builds.#builds.set(id, await builds.#load(origin, from, id));
      }
    return builds;
  }

  get first(): LoadedBuild | undefined {
    const first = this.#builds.get(this.#record.standIns[0] ?? unstoredBuild);
    return first !== undefined && E.isRight(first) && !this.isConfigured(first.right) ? first.right : undefined;
  }

  buildFor({ build, switches = 0, isExact }: ActiveCode): Loaded | undefined {
    const { standIns } = this.#record;
    this.#isUsed = true;
    // The first switch only named the build, and kept its earlier recording.
    const kept =
      switches === 1 && this.#originals.get(standIns[0] ?? unstoredBuild) === build ? standIns[0] : undefined;
    const id = standIns[switches] ?? kept ?? build ?? unstoredBuild;
    if (id === this.#configured.id) return E.right(this.#configured);
    if (id !== unstoredBuild) return this.#builds.get(id);
    // Code without a name is the configured text, under the rules by which the cluster has run it so far.
    return build === undefined && isExact ? undefined : this.#builds.get(this.#configured.origin?.former?.id ?? id);
  }

  isConfigured(build: LoadedBuild): boolean {
    return build === this.#configured || build.id === this.#configured.origin?.former?.id;
  }

  /** It depends only on the record, so that a replay of the WAL gets the same answer. */
  isOutdated({ build, switches }: ActiveCode): boolean {
    // A state arrives in pieces, and these fields may be in a later one.
    if (build === undefined || switches === undefined) return false;
    return switches < (this.#record.switches ?? 0) && !this.#record.recent.includes(build);
  }

  removeUnlessUsed(): E.Either<Problem, void> {
    const { directory } = this.#source;
    return directory === undefined || this.#isUsed ? E.right(undefined) : removeBuilds(directory);
  }

  /** The configured code once more, to run by the rules of release 0.5.0. */
  async #loadFormer(): Promise<Loaded> {
    const former = this.#configured.origin?.former;
    if (former === undefined) return E.right(this.#configured);
    const loaded = this.#builds.get(former.id) ?? (await former.load(this.#hasEarlierLog));
    this.#builds.set(former.id, loaded);
    return loaded;
  }

  /** The configured code runs in place of a build without a copy. The WAL's digests refuse another result. */
  async #standIn(isFormer: boolean): Promise<Loaded> {
    return isFormer ? this.#loadFormer() : E.right(this.#configured);
  }

  async #load({ source, surroundings }: BuildOrigin, directory: string, id: number): Promise<Loaded> {
    const open = readOpenBuild(directory, id);
    if (open !== undefined) return E.isLeft(open) ? open : this.#standIn(open.right.isFormer);
    const read = readBuild(directory, id);
    if (E.isLeft(read)) return read;
    const build = read.right;
    if (build.original !== undefined) this.#originals.set(id, build.original);
    // Under a loader that maps aliases, release 0.5.0 saw other specifiers, and so gave the same text another ID.
    if (build.kept === undefined && textsOf(build) === textsOf(source)) return this.#loadFormer();
    const place = resolve(buildPath(directory, id));
    const copy = await loadCopy(build, { surroundings, place });
    if (E.isLeft(copy))
      return build.recording === undefined
        ? E.left(`${place} cannot be loaded: ${copy.left}`)
        : this.#standIn(build.further === undefined && build.modules.some(canRequire));
    const { exported } = copy.right;
    if (!isService(exported)) return E.left(`${place} cannot be loaded: it exports no service`);
    const api = wrapService(exported, stopping(copy.right, id, build.kept === undefined));
    return E.right({ id, latest: definitionOf(api), isSloppy: hasSloppyCode(build) });
  }
}
