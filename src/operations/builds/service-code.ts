/** The builds of a service that one copy of its application can execute. */
import { ImpureStep } from '../../protocol/purity/pure.js';
import { type Definition, versionsOf } from '../../services/definition.js';
import type { Surroundings } from '../../services/modules/shared-objects.js';
import { withRetired } from '../../services/retired.js';
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';
import type { Build } from './build.js';
import type { OpenBuild } from './build-files.js';
import type { Captured } from './capture.js';
import { type ActiveCode, buildName, Deployment, isUnnamedAndExact, unstoredBuild } from './deployment.js';

/** A build that has been loaded. */
export interface LoadedBuild {
  readonly id: number;
  /** Its latest version. */
  readonly latest: Definition;
  /** Whether some of its code is outside strict mode. */
  readonly isSloppy: boolean;
  /** By default `id`. A switch between builds of one edition is not an edit, as between the simulator's copies. */
  readonly edition?: number;
}

/** Where a configured build came from. */
export interface BuildOrigin {
  readonly file: string;
  /** It has no recording yet. */
  readonly source: Build;
  readonly captured: Captured;
  readonly surroundings: Surroundings;
  /**
   * Absent if the build cannot call `require`. Otherwise the same text is also a build of release 0.5.0, with another
   * ID, in which a request's `require` loads a second instance. Libraries remember what they have loaded, so one
   * instance cannot serve both, and the cluster switches from that build to this one like in any deployment.
   * `hasEarlierLog` also gives the copy the empty exports that some libraries had in that release.
   */
  former?: { readonly id: number; load(hasEarlierLog?: boolean): Promise<E.Either<string, LoadedBuild>> } | undefined;
}

/** The other builds of a process, for all its copies of the application. */
export interface OtherBuilds {
  /** Those that are open, or whose recording cannot be replayed here. The configured code stands in for them. */
  readonly open: ReadonlyMap<number, OpenBuild>;
  /** The IDs that earlier releases gave the configured code. */
  readonly formerIds: ReadonlySet<number>;
  /**
   * Call it after recovery. From then on, other text stands in for no open build but `executing`, which the node
   * checks.
   */
  admit(executing: number): void;
  /** Loads the configured code once more, to run by the rules of release 0.5.0. `Left`: one clause. */
  loadFormer(): Promise<E.Either<string, void>>;
  /** Loads a build that was left out because the node has never executed it. */
  loadPending(id: number): Promise<void>;
}

/** The build that the cluster configuration names. */
export interface ConfiguredBuild extends LoadedBuild {
  /** Absent unless it was loaded from a file. */
  readonly origin?: BuildOrigin;
}

const versionIn = (latest: Definition | undefined, version: number): Definition | undefined =>
  latest === undefined || latest.version === version ? latest : versionIn(latest.previous, version);

/** Throws a `StopNode` if the code lacks the version. */
export const definitionAt = (latest: Definition, version: number): Definition => {
  const found = versionIn(latest, version);
  if (found !== undefined) return found;
  throw new StopNode(
    version < latest.version
      ? `the data is at version ${version} of ${latest.name}, which this code (version ${latest.version}) lacks. Keep that version in "upgrade.from" until a later one is active`
      : `the cluster has switched to version ${version} of ${latest.name}, which this code (version ${latest.version}) lacks. A switch cannot be rolled back: start the node with the code of version ${version}, or with a later one that upgrades it`,
  );
};

/** The methods that take an `ActiveCode` throw a `StopNode` if that code is missing. */
export class ServiceCode {
  readonly configured: ConfiguredBuild;
  /** The other builds. `Left` says why one cannot be used. */
  stored = new Map<number, E.Either<string, LoadedBuild>>();
  /** Where they came from, if a process has loaded them. */
  store: OtherBuilds | undefined;
  deployment = new Deployment();
  readonly #named: (app: unknown) => ActiveCode | undefined;
  readonly #oldest: number;
  #isRepairing = false;

  /** `named` reads the application's state. It returns nothing for the service's bare state. */
  constructor(configured: ConfiguredBuild, named: (app: unknown) => ActiveCode | undefined) {
    this.configured = configured;
    this.#named = named;
    this.#oldest = versionsOf(configured.latest)[0].version;
  }

  /** The version that identifies the cluster, and whose requests have positional arguments. */
  get firstVersion(): number {
    return Math.min(this.#oldest, this.deployment.firstVersion ?? Infinity);
  }

  /** Whether the configured code lacks the first version. */
  get hasRetired(): boolean {
    return this.firstVersion < this.#oldest;
  }

  /** A WAL that has no checkpoint yet starts from the initial state of the node's first build. */
  get initial(): unknown {
    const { record, renamed } = this.deployment;
    const id = record.standIns[0] ?? unstoredBuild;
    const first = this.stored.get(renamed.get(id) ?? id);
    const isOther = first !== undefined && E.isRight(first) && !this.isConfigured(first.right);
    return versionsOf((isOther ? first.right : this.configured).latest)[0].init;
  }

  activeIn(app: unknown): ActiveCode {
    return this.#named(app) ?? { version: this.firstVersion, isExact: false };
  }

  /** Equal on nodes that want the same switch. The text of an unstored build matters only for a new version. */
  fingerprint(active: ActiveCode): string {
    const { id, latest } = this.configured;
    // It says only that inputs have changed. A digest of their values would let others guess a secret.
    const inputs = this.deployment.runsEarlierInputs(active) ? ['inputs'] : [];
    return [active.version < latest.version ? id : this.deployment.own, active.switches, ...inputs].join();
  }

  /** Whether the state names a build that this node does not have. */
  lacks({ build = unstoredBuild }: ActiveCode): boolean {
    return !(
      this.deployment.isLenient ||
      [unstoredBuild, this.configured.id].includes(build) ||
      this.stored.has(build) ||
      this.deployment.unloaded.has(build)
    );
  }

  /** Whether `build` is the configured code, which Node has loaded from its files, and not a stored copy. */
  isConfigured(build: LoadedBuild): boolean {
    return build === this.configured || this.store?.formerIds.has(build.id) === true;
  }

  buildFor(active: ActiveCode): LoadedBuild {
    const { configured, deployment } = this;
    const id = deployment.executing(active);
    if (id === configured.id || this.#isRepairing) return configured;
    // Code without a name is the configured text, under the rules by which the cluster has run it so far.
    if (id === unstoredBuild && isUnnamedAndExact(active)) return configured;
    const stored = this.stored.get(id === unstoredBuild ? (configured.origin?.former?.id ?? id) : id);
    if (id === unstoredBuild && stored === undefined) return configured;
    if (stored !== undefined && E.isRight(stored))
      // A switch of protocol version 4 names only a version.
      return active.build === undefined && !versionIn(stored.right.latest, active.version) ? configured : stored.right;
    if (deployment.isLenient) return configured;
    const { name } = configured.latest;
    if (deployment.unloaded.has(id))
      throw new StopNode(
        `the cluster has switched to build ${buildName(id)} of ${name}, which this node had not loaded because it was rolled back. Start the node again, with the same code`,
      );
    throw new StopNode(
      `the data needs build ${buildName(id)} of version ${active.version} of ${name}, but ${stored?.left ?? `the configured code is build ${buildName(configured.id)}`}. Use the code of that build first, and deploy other code afterwards (docs/code-changes.md)`,
    );
  }

  /** The version that executes requests, with the signatures of all versions before it. */
  definitionFor(active: ActiveCode, { latest }: LoadedBuild = this.buildFor(active)): Definition {
    const definition = withRetired(definitionAt(latest, active.version), active.earlier);
    if (!this.hasRetired || versionIn(definition, this.firstVersion)) return definition;
    throw new StopNode(
      `this code lacks version ${this.firstVersion} of ${latest.name}, and the data does not describe that version's requests yet. Run all nodes once with every version, under this release of Ironkeel`,
    );
  }

  /** Whether a write that JavaScript ignores fails its request. Logs from before the first build keep their meaning. */
  checksWrites(active: ActiveCode): boolean {
    return active.build !== undefined && this.buildFor(active).isSloppy;
  }

  /**
   * Runs `step`, and repeats it with the configured code if the active build is not deterministic. Such an entry stops
   * every replica that has no repair, so the log could never reach the switch to one.
   */
  repairing<A>(app: unknown, step: () => A): A {
    try {
      return step();
    } catch (error) {
      if (!(error instanceof ImpureStep) || this.isConfigured(this.buildFor(this.activeIn(app)))) throw error;
      this.#isRepairing = true;
      return step();
    } finally {
      this.#isRepairing = false;
    }
  }
}

/** The code of an engine's application, if that is a service. */
export const serviceCodeOf = (application: unknown): ServiceCode | undefined =>
  (application as { readonly serviceCode?: () => ServiceCode } | undefined)?.serviceCode?.();

/** The message of the `StopNode` that `check` throws, if any. */
export const missingCode = (check: () => unknown): string | undefined => {
  try {
    check();
    return undefined;
  } catch (error) {
    if (error instanceof StopNode) return error.message;
    throw error;
  }
};
