/** The code with which one copy of a service's application executes requests before protocol version 10. */
import type { Problem } from '../../platform/problem.js';
import { ImpureStep } from '../../protocol/purity/pure.js';
import { type Definition, versionsOf } from '../../services/definition.js';
import type { Surroundings } from '../../services/modules/shared-objects.js';
import { withRetired } from '../../services/retired.js';
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';
import type { Build } from './build.js';
import { type ActiveCode, buildName, Deployment, unstoredBuild } from './deployment.js';

/** A build that has been loaded. */
export interface LoadedBuild {
  readonly id: number;
  /** Its latest version. */
  readonly latest: Definition;
  /** Whether some of its code is outside strict mode. */
  readonly isSloppy: boolean;
}

/** Where a configured build came from. */
export interface BuildOrigin {
  readonly source: Build;
  readonly surroundings: Surroundings;
  /**
   * Absent if the build cannot call `require`. Otherwise the same text is also a build of release 0.5.0, with another
   * ID, in which a request's `require` loads a second instance. Libraries remember what they have loaded, so one
   * instance cannot serve both.
   * `hasEarlierLog` also gives the copy the empty exports that some libraries had in that release.
   */
  former?: { readonly id: number; load(hasEarlierLog?: boolean): Promise<E.Either<string, LoadedBuild>> } | undefined;
}

/** The builds that an earlier release has stored, and that its log names. */
export interface OldBuilds {
  /** The build whose initial state a WAL without a checkpoint starts from, unless that is the configured one. */
  readonly first: LoadedBuild | undefined;
  /** `undefined` if there is none, and `Left` with a clause if it cannot be used. */
  buildFor(active: ActiveCode): E.Either<string, LoadedBuild> | undefined;
  /** Whether `build` is the configured code, which Node has loaded from its files, and not a stored copy. */
  isConfigured(build: LoadedBuild): boolean;
  /** Whether a received state predates these builds. */
  isOutdated(active: ActiveCode): boolean;
  /** Deletes their files, unless this process has executed one of them. `Left`: one sentence. */
  removeUnlessUsed(): E.Either<Problem, void>;
}

/** The build that the cluster configuration names. */
export interface ConfiguredBuild extends LoadedBuild {
  /** Absent unless it was loaded from a file. */
  readonly origin?: BuildOrigin;
  /** Set if it has no code, and only stands for the module at this place. */
  readonly missing?: string;
  /** Set if `latest` only wraps an application over bytes. No release has stored a build of one. */
  readonly isOverBytes?: boolean;
  /** Whether the cluster ticks without timers, as for an application over bytes that takes the time. */
  readonly needsTicks?: boolean;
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
  /** Absent unless the process has data of an earlier release. */
  old: OldBuilds | undefined;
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

  get initial(): unknown {
    return versionsOf((this.old?.first ?? this.configured).latest)[0].init;
  }

  activeIn(app: unknown): ActiveCode {
    return this.#named(app) ?? { version: this.firstVersion, isExact: false };
  }

  buildFor(active: ActiveCode): LoadedBuild {
    const { configured, deployment } = this;
    if (configured.missing !== undefined)
      throw new StopNode(`${configured.missing} does not exist, and this data needs its code. Put that module back`);
    const stored = this.#isRepairing ? undefined : this.old?.buildFor(active);
    if (stored !== undefined && E.isRight(stored))
      // A switch of protocol version 4 names only a version.
      return active.build === undefined && !versionIn(stored.right.latest, active.version) ? configured : stored.right;
    const { build = unstoredBuild } = active;
    if (deployment.isLenient || this.#isRepairing || [unstoredBuild, configured.id].includes(build)) return configured;
    throw new StopNode(
      `the data needs build ${buildName(build)} of version ${active.version} of ${configured.latest.name}, but ${stored?.left ?? `the configured code is build ${buildName(configured.id)}`}. Use the code of that build first, and deploy other code afterwards (docs/change-a-service.md)`,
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
      if (!(error instanceof ImpureStep) || this.old?.isConfigured(this.buildFor(this.activeIn(app))) !== false)
        throw error;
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
