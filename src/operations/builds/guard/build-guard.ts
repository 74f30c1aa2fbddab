/** A starting node's decisions about its service's builds: whether the configured one can be stored, and may run. */
import type { Problem } from '../../../platform/problem.js';
import { Probe } from '../../../protocol/purity/ambient.js';
import { E } from '../../../spec/prelude.js';
import { keepForAudit } from '../audit-builds.js';
import type { Build } from '../build.js';
import {
  isPending,
  markPending,
  type OpenBuild,
  readBuild,
  storedBuilds,
  writeBuild,
  writeOpenBuild,
} from '../build-files.js';
import { noteCodeIn } from '../catches.js';
import { loadCopy } from '../copy/stored-copy.js';
import { type ActiveCode, buildName, unstoredBuild } from '../deployment.js';
import type { Fingerprint } from '../fingerprint.js';
import { type Recorded, recordBuild } from '../recording/recorder.js';
import type { BuildOrigin, ServiceCode } from '../service-code.js';
import { editedModule, moduleDigests, textDigest } from '../tokens.js';
import { changesBetween, keepEarlier, kindOf, type PendingInputs } from './changed-inputs.js';
import type { CodeRecord } from './code-file.js';
import type { LoadedCode } from './loaded-code.js';
import { nativeDifference } from './native-copy.js';
import { type SampledCode, subjectsIn } from './sampled-code.js';
import { differenceAmong, withoutReads } from './samples.js';
import { noteOutsideUse } from './sealed-copy.js';

/** For a node with a data directory. */
export class BuildGuard {
  readonly #service: ServiceCode;
  readonly #origin: BuildOrigin;
  readonly #directory: string;
  readonly #warn: (message: string) => void;
  /** `Left` says why the configured build is open. */
  #recorded: E.Either<string, Recorded> = E.left('it has not been recorded');
  /** The configured build with the recording of an earlier start. */
  #earlier: Build | undefined;
  /** Set if inputs have changed since. `Left` says why that recording cannot run. */
  #kept: E.Either<string, void> | undefined;
  /** The stored builds that are the configured one with other inputs, and how those differ. */
  readonly #others = new Map<number, { readonly changes: readonly string[] } & Pick<PendingInputs, 'samples'>>();
  /** The variables and files that have changed since that start. */
  changes: readonly string[] = [];

  constructor(service: ServiceCode, origin: BuildOrigin, directory: string, warn: (message: string) => void) {
    this.#service = service;
    this.#origin = origin;
    this.#directory = directory;
    this.#warn = warn;
    service.deployment.onExecuting = (id) => markPending(directory, id, false);
  }

  /**
   * Records the configured build, and checks the recording by samples. Returns the code that `load` has made for those
   * samples, unless the build has no recorded copy. `last` is the record of the previous start.
   */
  async record<C>(
    last: CodeRecord | undefined,
    load: (sampled: SampledCode) => LoadedCode<C>,
  ): Promise<LoadedCode<C> | undefined> {
    const { source, captured, surroundings } = this.#origin;
    const { id, latest } = this.#service.configured;
    noteCodeIn(source.modules);
    const stored = readBuild(this.#directory, id);
    this.#earlier = E.isRight(stored) && stored.right.recording ? stored.right : undefined;
    this.#recorded = await recordBuild(source, captured, surroundings, noteOutsideUse);
    const code = E.isRight(this.#recorded) ? await this.#sample(this.#recorded.right, last, load) : undefined;
    if (E.isLeft(this.#recorded))
      this.#warn(
        `The node cannot store this build of ${latest.name}, because ${this.#recorded.left}. The build is open: once it is active, every edit except of comments needs a new version (docs/code-changes.md).`,
      );
    this.changes = this.#changesFrom(this.#earlier);
    return code;
  }

  /** Call it before recovery. Each entry then runs with the files and variables that it had before. */
  async keepInputs(): Promise<void> {
    const { configured, deployment } = this.#service;
    if (this.#earlier && this.changes.length > 0)
      this.#kept = await keepEarlier(this.#service, this.#directory, this.#earlier);
    for (const [id, original] of E.isRight(this.#recorded) ? deployment.originals : []) {
      const build = original === configured.id ? readBuild(this.#directory, id) : undefined;
      if (build === undefined || E.isLeft(build)) continue;
      const changes = this.#changesFrom(build.right);
      this.#others.set(id, { changes, samples: build.right.recording?.samples });
      // The change has been rolled back.
      if (changes.length === 0) deployment.renamed.set(id, configured.id);
    }
  }

  /** Whether the changed inputs wait for a switch, so that other samples than before are no reason to refuse them. */
  defersInputs(active: ActiveCode): boolean {
    const isKept = this.#kept !== undefined && E.isRight(this.#kept);
    return isKept || this.#service.deployment.runsEarlierInputs(active);
  }

  /** Whether the earlier recording gives other results than `samples`. */
  async wasOtherThan(samples: readonly Fingerprint[]): Promise<boolean> {
    const options = { surroundings: this.#origin.surroundings, onOutsideUse: noteOutsideUse };
    const copy = this.#earlier && (await loadCopy(this.#earlier, options));
    if (copy === undefined || E.isLeft(copy)) return false;
    return differenceAmong(subjectsIn(copy.right).map(withoutReads), samples) !== undefined;
  }

  /** Whether `record` is that of another stored build, which reproduces its samples in this process. */
  async reproduces(record: CodeRecord): Promise<boolean> {
    const id = record.deployment?.recent.at(-1);
    if (id === undefined || id === this.#service.configured.id) return false;
    const build = readBuild(this.#directory, id);
    const options = { surroundings: this.#origin.surroundings, onOutsideUse: noteOutsideUse };
    const copy = E.isLeft(build) ? build : await loadCopy(build.right, options);
    return E.isRight(copy) && differenceAmong(subjectsIn(copy.right), Object.values(record.fingerprints)) === undefined;
  }

  /** `undefined` unless the configured build runs an earlier recording. */
  pendingInputs(active: ActiveCode): (PendingInputs & { readonly changes: readonly string[] }) | undefined {
    const other = this.#others.get(this.#service.deployment.executing(active));
    return other && { ...other, kinds: [...new Set(other.changes.map(kindOf))] };
  }

  /** Why the configured code may not run from now on, although no sample objects. */
  objection(active: ActiveCode): string | undefined {
    const { configured, deployment, store } = this.#service;
    const executing = deployment.executing(active);
    const open = store?.open.get(executing);
    if (executing === configured.id && this.#kept !== undefined && E.isLeft(this.#kept))
      this.#warn(
        `On this node, ${this.changes[0]} has changed, and takes effect at once, because the earlier recording cannot run: ${this.#kept.left}. If results depend on it, stop this node (docs/code-changes.md).`,
      );
    if (open === undefined || open.text === textDigest(this.#origin.source)) return undefined;
    const advice =
      configured.latest.version > active.version
        ? this.#versionAdvice(open, active)
        : `The edit would take effect on this node alone. Keep the active code unchanged as version ${active.version}, and declare the new code as version ${active.version + 1} with "upgrade: { from }"`;
    return (
      advice &&
      `its code differs from the active build ${buildName(executing)}, which cannot run from a stored copy because ${open.why}. ${advice} (docs/code-changes.md)`
    );
  }

  /** Stores the configured build under each ID that the node needs it by. `Left`: one sentence. */
  store(): E.Either<Problem, void> {
    const { configured, deployment } = this.#service;
    const directory = this.#directory;
    const wasKnown = storedBuilds(directory).includes(configured.id) && !isPending(directory, configured.id);
    const isStandIn = Object.values(deployment.record.standIns).includes(configured.id);
    markPending(directory, configured.id, !wasKnown && !isStandIn && !deployment.hasExecuted(configured.id));
    const recorded = this.#recorded;
    const { source } = this.#origin;
    for (const [id, isFormer] of this.#ids) {
      const written = E.isRight(recorded)
        ? writeBuild(directory, this.#as(recorded.right.build, isFormer))
        : writeOpenBuild(directory, {
            id,
            why: recorded.left,
            text: textDigest(source),
            modules: moduleDigests(source),
            isFormer,
          });
      if (E.isLeft(written)) return written;
    }
    return E.right(undefined);
  }

  /** Copies the configured build beside an audit journal. `Left`: one sentence. */
  storeForAudit(journal: string, node: string, record: CodeRecord): E.Either<Problem, void> {
    const builds = E.isLeft(this.#recorded)
      ? []
      : this.#ids.map(([, isFormer]) => this.#as(this.#origin.source, isFormer));
    // An audit has no recordings, and so needs only the original of an earlier one.
    const { deployment } = this.#service;
    const pairs = Object.entries(deployment.record.standIns).map(([at, id]) => [at, deployment.originalOf(id)]);
    const kept = { ...record, deployment: { recent: [], standIns: Object.fromEntries(pairs) } };
    return builds.map((build) => keepForAudit(journal, node, build, kept)).find(E.isLeft) ?? E.right(undefined);
  }

  /** Until the switch, the configured modules execute the active version of an open build. */
  #versionAdvice({ modules }: OpenBuild, { version }: ActiveCode): string | undefined {
    if (modules === undefined)
      return 'An earlier release of Ironkeel described that build. Start this node once with unchanged code, and deploy the new version afterwards';
    const name = editedModule(modules, this.#origin.source, this.#service.hasRetired);
    return (
      name &&
      `${name} has changed or is gone, and version ${version} would run with that change on this node alone. Restore it, and give the new version its own copy`
    );
  }

  get #ids(): readonly (readonly [id: number, isFormer: boolean])[] {
    const { configured, deployment } = this.#service;
    const ids = [[configured.id, false] as const, [this.#origin.former?.id ?? unstoredBuild, true] as const];
    return ids.filter(([id]) => deployment.needed.has(id));
  }

  #as(build: Build, isFormer: boolean): Build {
    return isFormer ? { ...build, further: undefined } : build;
  }

  async #sample<C>(
    { build, copy }: Recorded,
    last: CodeRecord | undefined,
    load: (sampled: SampledCode) => LoadedCode<C>,
  ): Promise<LoadedCode<C> | undefined> {
    const { surroundings } = this.#origin;
    const earlier = this.#earlier?.recording;
    const isChecked =
      earlier?.runtime === build.recording.runtime &&
      last?.sampler === 'recorded' &&
      last.deployment?.recent.at(-1) === this.#service.configured.id &&
      this.#changesFrom(this.#earlier).length === 0;
    // The other clock shows which results depend on the time of loading.
    const options = { surroundings, onOutsideUse: noteOutsideUse, probe: new Probe(1) };
    const second = isChecked && earlier.samples !== undefined ? E.right(copy) : await loadCopy(build, options);
    if (E.isLeft(second)) {
      this.#recorded = second;
      return undefined;
    }
    const dependsOnSampler = (): boolean => copy.linker.hasRequiredLate;
    const code = load({
      subjects: subjectsIn(copy),
      copies: subjectsIn(second.right),
      sampler: 'recorded',
      dependsOnSampler,
    });
    if (isChecked) {
      // Only new samples would read these again.
      Object.assign(build.recording.seen, { ...earlier.seen, ...build.recording.seen });
      build.recording.samples = earlier.samples ?? code.fresh;
      if (earlier.hasListedEnv) build.recording.hasListedEnv = true;
      return code;
    }
    const { fresh } = code;
    build.recording.samples = fresh;
    // After an aborted sample, only the second copy may have reached the fault.
    const fault = copy.inputs.fault ?? second.right.inputs.fault;
    const why = fault ? `it ${fault} in a request` : await nativeDifference(this.#origin, fresh);
    if (why !== undefined) this.#recorded = E.left(why);
    return code;
  }

  #changesFrom(earlier: Build | undefined): readonly string[] {
    return earlier && E.isRight(this.#recorded) ? changesBetween(earlier, this.#recorded.right.build) : [];
  }
}
