/** Gives the copies of an application the builds of their data, beside the configured one. */
import { resolve } from 'node:path';
import { systemDisk } from '../../host/disk.js';
import type { Term } from '../../node/bootstrap/messages.js';
import { readIdentity } from '../../node/storage/identity.js';
import { isService } from '../../services/api.js';
import { definitionOf } from '../../services/definition.js';
import type { Around } from '../../services/modules/late-require.js';
import { E } from '../../spec/prelude.js';
import { OutsideRecording } from '../../spec/stop-node.js';
import { type Build, canRequire, hasSloppyCode } from './build.js';
import { buildPath, isPending, type OpenBuild, readBuild, readOpenBuild, storedBuilds } from './build-files.js';
import { type Copy, loadCopy } from './copy/stored-copy.js';
import { buildName, Deployment } from './deployment.js';
import { readCodeFile } from './guard/code-file.js';
import { environmentObjection } from './guard/sampled-code.js';
import type { BuildOrigin, LoadedBuild, OtherBuilds, ServiceCode } from './service-code.js';
import { moduleDigests, textDigest } from './tokens.js';
import { wrapService } from './wrap-service.js';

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
  /** Whether the process is the node. It loads only what it may have to execute. */
  readonly isNode?: boolean;
}

/** Recovery reports an identity or a record that cannot be read. */
const readFrom = <A>(directory: string | undefined, read: (from: string) => E.Either<string, A>): A | undefined => {
  const result = directory === undefined ? undefined : E.tryCatch(() => read(directory), String);
  return result && E.isRight(result) && E.isRight(result.right) ? result.right.right : undefined;
};

const deploymentFrom = ({ directory, terms, isStrict }: BuildSource): Deployment => {
  const deployment = new Deployment();
  const record = readFrom(directory, readCodeFile);
  const settings = terms ?? readFrom(directory, (from) => readIdentity(systemDisk, from))?.terms;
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

const textsOf = ({ modules, exported }: Build): string =>
  JSON.stringify([exported, modules.map(({ source }) => source).sort()]);

/** One process's builds. Each side, such as the host and the judge, gets its own instances. */
export class BuildStore implements OtherBuilds {
  readonly open = new Map<number, OpenBuild>();
  readonly formerIds = new Set<number>();
  #isRecovering = true;
  readonly #source: BuildSource;
  readonly #deployment: Deployment;
  /** The results of `environmentObjection`, which are the same for all sides. */
  readonly #objections = new Map<number, string | undefined>();
  readonly #sides = new Map<string, ServiceCode>();

  constructor(source: BuildSource) {
    this.#source = source;
    this.#deployment = deploymentFrom(source);
  }

  async attach(code: ServiceCode, side: string): Promise<void> {
    const first = this.#sides.get(side);
    code.stored = first?.stored ?? new Map();
    code.deployment = this.#deployment;
    code.store = this;
    if (first !== undefined) return;
    this.#sides.set(side, code);
    const { directory, others = [], isCopy, isNode } = this.#source;
    if (isNode !== true || this.formerIds.size > 0) await this.#loadFormer(code);
    if (directory === undefined || isCopy === true) return;
    for (const from of [directory, ...others])
      for (const id of storedBuilds(from)) {
        if (id === code.configured.id || code.stored.has(id)) continue;
        if (isNode !== true || !isPending(from, id)) await this.#add(code, from, id);
        else this.#deployment.unloaded.add(id);
      }
  }

  admit(executing: number): void {
    this.#isRecovering = false;
    for (const { configured, stored } of this.#sides.values())
      for (const { id, text, why } of this.open.values())
        if (id !== executing && !(configured.origin && text === textDigest(configured.origin.source)))
          stored.set(id, E.left(`the node has no copy of it, because ${why}`));
  }

  async loadFormer(): Promise<E.Either<string, void>> {
    for (const code of this.#sides.values()) {
      const loaded = await this.#loadFormer(code);
      if (E.isLeft(loaded)) return loaded;
    }
    return E.right(undefined);
  }

  async loadPending(id: number): Promise<void> {
    const { directory } = this.#source;
    if (directory === undefined || !this.#deployment.unloaded.delete(id)) return;
    for (const code of this.#sides.values()) await this.#add(code, directory, id);
  }

  async #loadFormer({ configured, stored }: ServiceCode): Promise<E.Either<string, LoadedBuild>> {
    const former = configured.origin?.former;
    if (former === undefined) return E.right(configured);
    const loaded = stored.get(former.id) ?? (await former.load(this.#mayHaveEarlierLog(former.id)));
    stored.set(former.id, loaded);
    this.formerIds.add(former.id);
    return loaded;
  }

  /** False if the process has no data, or this release wrote it and has never run the build `formerId` on it. */
  #mayHaveEarlierLog(formerId: number): boolean {
    const { directory } = this.#source;
    if (directory === undefined) return false;
    return readFrom(directory, readCodeFile)?.sampler === undefined || storedBuilds(directory).includes(formerId);
  }

  async #add(code: ServiceCode, directory: string, id: number): Promise<void> {
    const { origin } = code.configured;
    if (origin === undefined) return;
    const loaded = id === origin.former?.id ? this.#loadFormer(code) : this.#load(code, origin, directory, id);
    code.stored.set(id, await loaded);
  }

  async #load(
    code: ServiceCode,
    { source, surroundings }: BuildOrigin,
    directory: string,
    id: number,
  ): Promise<E.Either<string, LoadedBuild>> {
    const open = readOpenBuild(directory, id);
    if (open !== undefined) return E.isLeft(open) ? open : this.#standIn(code, open.right);
    const build = readBuild(directory, id);
    if (E.isLeft(build)) return build;
    if (build.right.original !== undefined) this.#deployment.originals.set(id, build.right.original);
    // Under a loader that maps aliases, release 0.5.0 saw other specifiers, and so gave the same text another ID.
    if (build.right.kept === undefined && textsOf(build.right) === textsOf(source)) {
      this.formerIds.add(id);
      return this.#loadFormer(code);
    }
    const place = resolve(buildPath(directory, id));
    if (!this.#objections.has(id)) this.#objections.set(id, await environmentObjection(build.right, surroundings));
    const objection = this.#objections.get(id);
    const copy = objection === undefined ? await loadCopy(build.right, { surroundings, place }) : E.left(objection);
    if (E.isLeft(copy)) {
      if (build.right.recording === undefined) return E.left(`${place} cannot be loaded: ${copy.left}`);
      const isFormer = build.right.further === undefined && build.right.modules.some(canRequire);
      // Even the same text would run with what has changed, so no digest matches.
      return this.#standIn(code, { id, why: copy.left, text: '', modules: moduleDigests(build.right), isFormer });
    }
    const { exported } = copy.right;
    if (!isService(exported)) return E.left(`${place} cannot be loaded: it exports no service`);
    const api = wrapService(exported, this.#stopping(copy.right, id, build.right.kept === undefined));
    return E.right({ id, latest: definitionOf(api), isSloppy: hasSloppyCode(build.right) });
  }

  async #standIn(code: ServiceCode, open: OpenBuild): Promise<E.Either<string, LoadedBuild>> {
    this.open.set(open.id, open);
    return open.isFormer ? this.#loadFormer(code) : E.right(code.configured);
  }

  /** Stops the node once the copy has lacked anything, even if a library has caught that error. */
  #stopping({ enclosure, inputs }: Copy, id: number, isFirstFormat: boolean): Around {
    return (call) => {
      const outcome = E.tryCatch(
        () => enclosure.around(call),
        (error) => error,
      );
      // Release 0.5.0 went on after a failed `require`, and its WAL must replay with those results.
      if (inputs.fault !== undefined && !(isFirstFormat && this.#isRecovering))
        throw new OutsideRecording(
          `the stored build ${buildName(id)} ${inputs.fault}, which is not part of its recording. Start this node with that build's code again. Then deploy as "If a stored copy differs" in docs/code-changes.md says`,
        );
      if (E.isLeft(outcome)) throw outcome.left;
      return outcome.right;
    };
  }
}
