/** Chooses the rules under which a WAL is replayed: those of the protocol version that wrote it. */
import type { JournalHeader } from '../../host/journal/index.js';
import { clusterIn, type Rules, type SystemDefinition } from '../../refinement/definition.js';
import type { HostRefinement } from '../../refinement/host/host-refinement.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion, currentVersion, replayVersion, versionProblem } from '../../refinement/versions.js';
import { E } from '../../spec/prelude.js';

/** A protocol version, with the constants under which a WAL was written. */
export interface Replay {
  readonly version: number;
  readonly refinement: HostRefinement<HostTypes>;
  readonly constants: unknown;
}

/** Replays under the protocol of this build. */
export const currentReplay = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  constants: T['constants'],
): Replay => ({
  version: currentVersion(definition),
  refinement: definition.refinement as unknown as HostRefinement<HostTypes>,
  constants,
});

const rulesAt = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  version: number,
): Promise<E.Either<string, Rules>> => {
  const load = definition.versions?.earlier?.[version]?.rules;
  if (load === undefined) return E.right(definition as unknown as Rules);
  const which = `the rules of version ${version} of the ${definition.name} protocol`;
  try {
    const rules: Partial<Rules> | undefined = await load();
    return rules?.refinement === undefined
      ? E.left(`${which} are not a result of rulesOf: return rulesOf(...) from versions.earlier[${version}].rules`)
      : E.right(rules as Rules);
  } catch (error) {
    return E.left(`${which} cannot be loaded (${error instanceof Error ? error.message : String(error)})`);
  }
};

/** Loads the rules for the WAL in `directory` that begins with `header`. A `Left` is a one-sentence error. */
export const replayFor = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  directory: string,
  header: JournalHeader,
): Promise<E.Either<string, Replay>> => {
  const { protocolVersion = baseVersion } = header;
  const problem = versionProblem(definition, protocolVersion);
  if (problem !== undefined) return E.left(`the WAL in ${directory} ${problem}`);
  const version = replayVersion(definition, protocolVersion);
  const rules = await rulesAt(definition, version);
  if (E.isLeft(rules)) return rules;
  const constants = await rules.right.constantsFor(clusterIn(header), 'judge');
  if (E.isLeft(constants)) return E.left(`its WAL cannot be replayed: ${constants.left.join('; ')}`);
  return E.right({ version, refinement: rules.right.refinement, constants: constants.right });
};
