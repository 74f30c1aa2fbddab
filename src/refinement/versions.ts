/** Validates a system's `versions`, and converts states between them (docs/adr/0032-protocol-versions.md). */
import { codecOf } from '../network/codec/message-codec.js';
import type { Schema } from '../network/codec/schema.js';
import type { ActionProtocol } from '../protocol/actions.js';
import { E } from '../spec/prelude.js';
import type { Tagged } from './cluster/cluster.js';
import type { ClusterDescription, ConstantsFor, NodeDefinition, Rules, VersionHistory } from './definition.js';
import { alone } from './run/alone.js';
import type { HostTypes } from './system-types.js';

/** The version of a system that declares none, and of files and builds that name none. */
export const baseVersion = 1;

/** The fields of a system that determine its versions. */
export interface Versioned {
  readonly name: string;
  readonly versions?: VersionHistory | undefined;
}

/** The parts of `defineSystem` that replay a WAL. A system's `parts` can be passed as they are. */
export interface RuleParts<C, S, M, Step> {
  readonly protocol: ActionProtocol<C, S, M, Step>;
  readonly schema: Schema<M>;
  readonly constants: (cluster: ClusterDescription) => E.Either<readonly string[], C>;
  readonly constantsFor?: ConstantsFor<C>;
  readonly fixed: readonly (keyof S)[];
}

/** Makes the `rules` of an earlier version from that version's protocol. */
export const rulesOf = <C, S, M extends Tagged, Step extends Tagged>(parts: RuleParts<C, S, M, Step>): Rules => {
  const { protocol, schema, constants, constantsFor, fixed } = parts;
  const nodes = { protocol, codec: codecOf(schema), constants, constantsFor, fixed };
  return alone(nodes as unknown as NodeDefinition<HostTypes>) as unknown as Rules;
};

/** The version of the protocol in this build. */
export const currentVersion = ({ versions }: Versioned): number => versions?.current ?? baseVersion;

/**
 * The entries of `earlier` that have neither `migrate` nor `rules`. They do not depend on the form of the state, so a
 * system that wraps this one can reuse them.
 */
export const unchangedVersions = (versions: VersionHistory | undefined): Record<number, Record<string, never>> =>
  Object.fromEntries(
    Object.entries(versions?.earlier ?? {})
      .filter(([, { migrate, rules }]) => migrate === undefined && rules === undefined)
      .map(([version]) => [version, {}]),
  );

const isVersion = (value: number): boolean => Number.isInteger(value) && value >= baseVersion && value < 2 ** 32;

/** What is wrong with a system's declaration; `undefined` if nothing is. */
export const versionsMistake = ({ current, earlier = {} }: VersionHistory): string | undefined => {
  if (!isVersion(current)) return `versions.current is ${current}: use a whole number, starting at 1`;
  for (const [key, { migrate, revert }] of Object.entries(earlier)) {
    if (!isVersion(Number(key)) || Number(key) >= current)
      return `versions.earlier has the key ${key}: its keys are versions below versions.current (${current})`;
    if (revert !== undefined && migrate === undefined)
      return `versions.earlier[${key}] has revert without migrate: add migrate, or remove revert`;
  }
  return undefined;
};

/**
 * Why this build cannot read a file written under `version`, or `undefined` if it can. The text follows the file's name
 * in an error message.
 */
export const versionProblem = (system: Versioned, version: number): string | undefined => {
  const current = currentVersion(system);
  const written = `was written under version ${version} of the ${system.name} protocol`;
  if (!isVersion(version) || version > current)
    return `${written}, and this build supports versions up to ${current}: use a newer build`;
  for (let missing = version; missing < current; missing++)
    if (system.versions?.earlier?.[missing] === undefined)
      return `${written}, and this build (version ${current}) has no entry for version ${missing} in versions.earlier: add the entry, or upgrade through a build that has it`;
  return undefined;
};

/**
 * The version whose rules replay a WAL written under `version`. That is the lowest version from `version` on that
 * declares `rules`, or the current version if none does.
 */
export const replayVersion = (system: Versioned, version: number): number => {
  let at = version;
  while (at < currentVersion(system) && system.versions?.earlier?.[at]?.rules === undefined) at++;
  return at;
};

/**
 * The version under which this build writes its files: the oldest that it can write, so that the operator can still
 * roll back, but not below the version to which the data directory is `pinned`.
 */
export const writtenVersion = (system: Versioned, pinned: number): number => {
  let version = currentVersion(system);
  for (; version > pinned; version--) {
    const before = system.versions?.earlier?.[version - 1];
    if (before === undefined || before.rules !== undefined) break;
    if (before.migrate !== undefined && before.revert === undefined) break;
  }
  return version;
};

/** Migrates a stored state from version `from` to version `to`. `Left`: why that failed. */
export const migrated = (
  system: Versioned,
  constants: unknown,
  state: unknown,
  from: number,
  to: number,
): E.Either<string, unknown> => {
  let result = state;
  for (let version = from; version < to; version++) {
    const migrate = system.versions?.earlier?.[version]?.migrate;
    const which = `the migration of ${system.name} from version ${version} to ${version + 1}`;
    try {
      if (migrate !== undefined) result = migrate(result as never, constants as never);
    } catch (error) {
      return E.left(`${which} failed (${error instanceof Error ? error.message : String(error)})`);
    }
    if (typeof result !== 'object' || result === null || result instanceof Promise)
      return E.left(`${which} did not return a state`);
  }
  return E.right(result);
};

/** Converts a stored state of the current version to the form of version `to`, a result of `writtenVersion`. */
export const reverted = (system: Versioned, constants: unknown, state: unknown, to: number): unknown => {
  let result = state;
  for (let version = currentVersion(system) - 1; version >= to; version--)
    result = system.versions?.earlier?.[version]?.revert?.(result as never, constants as never) ?? result;
  return result;
};

/** The field by which a file names its protocol version. Version 1 omits it. */
export const versionField = (protocolVersion: number): { readonly protocolVersion?: number } =>
  protocolVersion > baseVersion ? { protocolVersion } : {};
