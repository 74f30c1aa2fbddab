/** A starting node's decisions about its service's builds: whether the configured one can be stored, and may run. */
import { Probe } from '../../../protocol/purity/ambient.js';
import { noteCommonJs } from '../../../protocol/purity/ignored-writes.js';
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
import { loadCopy } from '../copy/stored-copy.js';
import { type ActiveCode, buildName, unstoredBuild } from '../deployment.js';
import { type Recorded, recordBuild } from '../recording/recorder.js';
import { changedInputs, changedNames, type Recording } from '../recording/recording.js';
import type { BuildOrigin, ServiceCode } from '../service-code.js';
import { editedModule, moduleDigests, textDigest } from '../tokens.js';
import type { CodeRecord } from './code-file.js';
import type { LoadedCode } from './loaded-code.js';
import { nativeDifference } from './native-copy.js';
import { type SampledCode, subjectsIn } from './sampled-code.js';
import { noteOutsideUse } from './sealed-copy.js';

export const inputAdvice =
  'To change it at one log entry, deploy it together with an edit of the code, even of a comment';

/** For a node with a data directory. */
export class BuildGuard {
  readonly #service: ServiceCode;
  readonly #origin: BuildOrigin;
  readonly #directory: string;
  readonly #warn: (message: string) => void;
  /** `Left` says why the configured build is open. */
  #recorded: E.Either<string, Recorded> = E.left('it has not been recorded');
  /** The recording of the configured build at an earlier start. */
  #earlier: Recording | undefined;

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
    // A program that embeds the node may have loaded these before the module hooks could see them.
    if (source.modules.some(({ format }) => format === 'commonjs')) noteCommonJs();
    const stored = readBuild(this.#directory, id);
    this.#earlier = E.isRight(stored) ? stored.right.recording : undefined;
    this.#recorded = await recordBuild(source, captured, surroundings, noteOutsideUse);
    const code = E.isRight(this.#recorded) ? await this.#sample(this.#recorded.right, last, load) : undefined;
    if (E.isLeft(this.#recorded))
      this.#warn(
        `The node cannot store this build of ${latest.name}, because ${this.#recorded.left}. The build is open: once it is active, every edit except of comments needs a new version (docs/code-changes.md).`,
      );
    return code;
  }

  /**
   * Why the configured code may not run from now on, although no sample objects. `last` is the previous start's build.
   */
  objection(active: ActiveCode, last: number | undefined): string | undefined {
    const { configured, deployment, store } = this.#service;
    const executing = deployment.executing(active);
    const open = store?.open.get(executing);
    if (open === undefined) return executing === configured.id ? this.#inputObjection(last) : undefined;
    if (open.text === textDigest(this.#origin.source)) return undefined;
    const advice =
      configured.latest.version > active.version
        ? this.#versionAdvice(open, active)
        : `The edit would take effect on this node alone. Keep the active code unchanged as version ${active.version}, and declare the new code as version ${active.version + 1} with "upgrade: { from }"`;
    return (
      advice &&
      `its code differs from the active build ${buildName(executing)}, which cannot run from a stored copy because ${open.why}. ${advice} (docs/code-changes.md)`
    );
  }

  /** A variable or a file that the configured build has read with another result than at its last start. */
  get changedInput(): string | undefined {
    const now = E.isRight(this.#recorded) ? this.#recorded.right.build.recording : undefined;
    return this.#earlier && now && changedInputs(this.#earlier, now)[0];
  }

  /** Stores the configured build under each ID that the node needs it by. `Left`: one sentence. */
  store(): E.Either<string, void> {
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
  storeForAudit(journal: string, node: string, record: CodeRecord): E.Either<string, void> {
    const builds = E.isLeft(this.#recorded)
      ? []
      : this.#ids.map(([, isFormer]) => this.#as(this.#origin.source, isFormer));
    return builds.map((build) => keepForAudit(journal, node, build, record)).find(E.isLeft) ?? E.right(undefined);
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
    const earlier = this.#earlier;
    const isChecked =
      earlier?.runtime === build.recording.runtime &&
      last?.sampler === 'recorded' &&
      last.deployment?.recent.at(-1) === this.#service.configured.id &&
      changedInputs(earlier, build.recording).length + changedNames(earlier, build.recording).length === 0;
    // The other clock shows which results depend on the time of loading.
    const options = { surroundings, onOutsideUse: noteOutsideUse, probe: new Probe(1) };
    const second = isChecked ? E.right(copy) : await loadCopy(build, options);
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
    const { fault } = copy.inputs;
    const why = fault ? `it ${fault} in a request` : await nativeDifference(this.#origin, fresh);
    if (why !== undefined) this.#recorded = E.left(why);
    return code;
  }

  /** A changed input takes effect at once, because the build's ID is the same. */
  #inputObjection(last: number | undefined): string | undefined {
    if (this.#earlier === undefined || E.isLeft(this.#recorded)) return undefined;
    const { id } = this.#service.configured;
    const { recording } = this.#recorded.right.build;
    const read = changedInputs(this.#earlier, recording);
    const changed = [...new Set([...read, ...changedNames(this.#earlier, recording)])];
    if (changed.length === 0) return undefined;
    const finding = `${changed.slice(0, 3).join(', ')} changed under the active build ${buildName(id)}`;
    // After another build, the samples are that build's, and cannot show what the change does.
    if (read.length > 0 && last !== id) return `${finding}. Roll that back together with the code`;
    if (read.some((name) => /\.c?js$/.test(name))) return `${finding}. ${inputAdvice}`;
    this.#warn(
      `On this node, ${finding}, and takes effect at once. If results depend on it, stop this node. ${inputAdvice}.`,
    );
    return undefined;
  }
}
