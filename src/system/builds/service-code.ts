/** The builds of a service that one copy of its application can execute. */
import { ImpureStep } from '../../protocol/purity/pure.js';
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';
import { type Definition, versionsOf } from '../service/definition.js';
import { withRetired } from '../service/retired.js';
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

/** The build that the cluster configuration names. `gap` says why `source` is incomplete, if it is. */
export interface ConfiguredBuild extends LoadedBuild {
  readonly source?: Build;
  readonly gap?: string | undefined;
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
  stored: ReadonlyMap<number, E.Either<string, LoadedBuild>> = new Map();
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
    const first = this.stored.get(this.deployment.record.standIns[0] ?? unstoredBuild);
    return versionsOf((first !== undefined && E.isRight(first) ? first.right : this.configured).latest)[0].init;
  }

  activeIn(app: unknown): ActiveCode {
    return this.#named(app) ?? { version: this.firstVersion };
  }

  /** Equal on nodes that want the same switch. The text of an unstored build matters only for a new version. */
  fingerprint({ version, switches }: ActiveCode): string {
    const { id, latest } = this.configured;
    return [version < latest.version ? id : this.deployment.own, switches].join();
  }

  /** Whether the state names a build that this node does not have. */
  lacks({ build = unstoredBuild }: ActiveCode): boolean {
    return !(
      this.deployment.isLenient ||
      [unstoredBuild, this.configured.id].includes(build) ||
      this.stored.has(build)
    );
  }

  buildFor(active: ActiveCode): LoadedBuild {
    const { configured, deployment } = this;
    const id = deployment.executing(active);
    if (id === unstoredBuild || id === configured.id || this.#isRepairing) return configured;
    const stored = this.stored.get(id);
    if (stored !== undefined && E.isRight(stored))
      // A switch of protocol version 4 names only a version.
      return active.build === undefined && !versionIn(stored.right.latest, active.version) ? configured : stored.right;
    if (deployment.isLenient) return configured;
    const { name } = configured.latest;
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
      if (!(error instanceof ImpureStep) || this.buildFor(this.activeIn(app)) === this.configured) throw error;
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
