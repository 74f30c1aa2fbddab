/** Restores one cluster's snapshots into a data directory for a node of a new cluster. */
import { createHash } from 'node:crypto';
import { restrictToOwner } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import { BytePool } from '../../network/codec/byte-pool.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import { isInLaterGroup } from '../../node/rejoin-rules.js';
import { makeDataDirectory } from '../../node/storage/new-directory.js';
import {
  type Beginning,
  importedBy,
  type NodeThen,
  type PlacedData,
  type Placement,
  type PortableSnapshots,
  type SnapshotParts,
} from '../../node/storage/snapshot-parts.js';
import {
  type ClusterDescription,
  clusterIn,
  letsForgottenIn,
  nodesOfAll,
  type SystemDefinition,
  type WrittenCluster,
} from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import {
  baseVersion,
  currentVersion,
  migrated,
  reverted,
  type Versioned,
  versionProblem,
  writtenVersion,
} from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { groupsOf } from '../../spec/groups.js';
import { E } from '../../spec/prelude.js';
import { clusterSettingsOf } from '../admin/cluster-settings.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';
import { formerNamesIn, writeFormerNames } from './former-names.js';
import { loadOneCopy, type ReplicaPaths } from './one-copy.js';
import { defaultPlacements, isOfEarlierRelease, namedPlacement } from './placements.js';
import { checkFit, restoreLimit } from './restore-memory.js';
import type { SnapshotFile } from './snapshot-file.js';
import { divergedTerm, hasMark, shortWalTerm } from './snapshot-marks.js';

/** A node to restore from snapshots. */
export interface NewNode {
  /** The node's entry in the new cluster's configuration. */
  readonly node: ClusterConfig['nodes'][number];
  readonly directory: string;
  /** Must not be empty. */
  readonly snapshots: readonly SnapshotFile[];
  /** The IDs or addresses of old nodes that are permanently lost, along with any data that only they held. */
  readonly lost: readonly string[];
  /** The system that saved the snapshots, if that is another one and its snapshots are portable. */
  readonly source?: SnapshotSource | undefined;
  /** The memory quota with which the new nodes will run. */
  readonly memoryBytesMax?: number | undefined;
  /** For a sharded store; by default the first one that fits. */
  readonly placement?: Placement | undefined;
  /** Gives each `{tag}` one owner, even if the data then does not fit. */
  readonly wholeTags?: boolean | undefined;
  /** For the application etcd: the revisions to skip, the same on every node. By default, the date decides. */
  readonly bumpRevision?: number | undefined;
  /** Restores the snapshots although they may lack acknowledged writes. */
  readonly acceptsLoss?: boolean | undefined;
}

/** Reads a system's snapshots for another system of the same service. */
export interface SnapshotSource {
  readonly service: string;
  /** See `PortableSnapshots.agreed`. */
  readonly agreed?: Agreed | undefined;
  /** Exports the snapshots' data for a cluster with the application of `config`. `Left` is an error message. */
  exported(config: ClusterConfig, node: NewNode): Promise<E.Either<string, Beginning<unknown>>>;
}

/** Describes data that may be missing or stale after a restore. */
export type RestoreReport = Pick<Beginning<unknown>, 'lacks' | 'staleRanges'> & {
  /** For a sharded store, unless the first host owns every key. */
  readonly placement?: Placement;
  /** Set if the placement was varied so that each `{tag}` gets one owner. */
  readonly isVariedForTags?: true;
  /** Set if the node needs more than the default memory quota, or if a tag gets several owners. */
  readonly warning?: string;
};

type Agreed = Readonly<Record<string, string>>;

/** The old cluster's configuration, with the union of the nodes in all snapshots. */
const clusterOf = (snapshots: readonly SnapshotFile[]): SnapshotFile['facts'] => {
  const [{ facts }] = snapshots as readonly [SnapshotFile];
  return { ...facts, nodes: nodesOfAll(snapshots.map((snapshot) => snapshot.facts)) };
};

/** In a cluster with groups, data is lost only with a whole group. */
const groupsNotLost = (lost: readonly string[], snapshots: readonly SnapshotFile[]): string | undefined => {
  const groups = groupsOf(clusterOf(snapshots).nodes);
  const ofNode = groups.find(({ name, nodes }) => !lost.includes(name) && nodes.some(({ id }) => lost.includes(id)));
  if (ofNode !== undefined)
    return `--lose takes the names of groups, not of nodes. Pass the snapshots of the other nodes of ${ofNode.name}, or list ${ofNode.name} if there are none`;
  const saved = groups.find(
    ({ name, nodes }) =>
      lost.includes(name) && nodes.some(({ id }) => snapshots.some(({ facts }) => facts.node === id)),
  );
  return (
    saved && `${saved.name} is listed in --lose, but one of the snapshots is from that group. Remove one or the other`
  );
};

/** Validates `--lose`. Returns an error message, or `undefined` if the list is valid. */
const notLost = (lost: readonly string[], snapshots: readonly SnapshotFile[]): string | undefined => {
  const facts = clusterOf(snapshots);
  if (groupsOf(facts.nodes).length > 0) return groupsNotLost(lost, snapshots);
  // Accept any address, because a node that joined later may be missing from the other nodes' configurations.
  const stranger = lost.find((id) => !id.includes(':') && facts.nodes.every((node) => node.id !== id));
  if (stranger !== undefined)
    return `"${stranger}" was not a node of "${facts.cluster}". The snapshots list ${facts.nodes.map(({ id }) => id).join(', ')}. For a node that joined later, give its address`;
  const saved = lost.find((id) => snapshots.some((snapshot) => snapshot.facts.node === id));
  return saved && `${saved} is listed in --lose, but one of the snapshots is from that node. Remove one or the other`;
};

/** Why these snapshots do not belong together; `undefined` if they do. */
const mismatch = (snapshots: readonly SnapshotFile[]): string | undefined => {
  const [first] = snapshots as readonly [SnapshotFile];
  const { facts: was } = first;
  const stranger = snapshots.find(({ facts }) => facts.cluster !== was.cluster || facts.birth !== was.birth);
  if (stranger !== undefined)
    return `${stranger.path} and ${first.path} are from different clusters. Pass the snapshots of only one`;
  const again = snapshots.find(({ facts }, i) => snapshots.findIndex((other) => other.facts.node === facts.node) < i);
  return again && `two of the snapshots are from node ${again.facts.node}. Pass only one of them`;
};

/** Why the snapshots cannot be restored into this cluster, or `undefined` if they can. */
const misfit = (
  { cluster, system }: ClusterConfig,
  agreed: Agreed,
  { snapshots, source }: NewNode,
): string | undefined => {
  const [first] = snapshots as readonly [SnapshotFile];
  const { facts: was } = first;
  // An old client could retry a request that the snapshot includes, and the new cluster would execute it again.
  if (was.cluster === cluster)
    return `the new cluster has the same name as the old one, "${cluster}", so old clients and nodes could mistake it for theirs. Give it another name`;
  if (formerNamesIn(was).includes(cluster))
    return `"${was.cluster}" descends from a cluster that was also named "${cluster}", whose clients and nodes could mistake the new one for theirs. Give it another name`;
  const savedWith = (name: string): string | undefined =>
    source?.agreed?.[name] ?? was.terms.find((term) => term.name === name)?.value;
  const differs = Object.keys(agreed).find((name) => {
    const before = savedWith(name);
    // Another system of the same service need not have every setting of this one.
    return before !== agreed[name] && (before !== undefined || was.system === system);
  });
  if (differs === undefined) return undefined;
  const then = savedWith(differs) ?? 'none';
  return `${first.path} was saved with the ${differs} ${then}, but "${cluster}" runs ${agreed[differs]}`;
};

const thenOf = <S>(
  snapshots: readonly SnapshotFile[],
  was: WrittenCluster,
  stateIn: (stripped: unknown) => S,
): readonly NodeThen<S>[] =>
  snapshots
    .map(({ facts, state }) => {
      const own = facts.nodes.find(({ id }) => id === facts.node);
      return { index: was.nodes.findIndex(({ address }) => address === own?.address), state: stateIn(state) };
    })
    .sort((a, b) => a.index - b.index);

const versionOf = ({ facts }: SnapshotFile): number => facts.protocolVersion ?? baseVersion;

/** The snapshots with their states in the form of this build. */
const migratedAll = (
  system: Versioned,
  constants: unknown,
  snapshots: readonly SnapshotFile[],
): E.Either<string, readonly SnapshotFile[]> => {
  const all: SnapshotFile[] = [];
  for (const snapshot of snapshots) {
    const problem = versionProblem(system, versionOf(snapshot));
    if (problem !== undefined) return E.left(`${snapshot.path} ${problem}`);
    const state = migrated(system, constants, snapshot.state, versionOf(snapshot), currentVersion(system));
    if (E.isLeft(state)) return E.left(`${snapshot.path} cannot be read: ${state.left}`);
    all.push({ ...snapshot, state: state.right });
  }
  return E.right(all);
};

/** A combined digest that does not depend on the order of the snapshots. */
const digestOf = (
  snapshots: readonly SnapshotFile[],
  revised = false,
  fingerprint?: string,
  bump: number | 'date' = 0,
  isFirstEntry = false,
): string => {
  const digests = snapshots.map(({ digest }) => digest).sort();
  if (revised) digests.push('revised');
  if (fingerprint !== undefined) digests.push(fingerprint);
  if (bump !== 0) digests.push(`bump ${bump}`);
  if (isFirstEntry) digests.push('first entry');
  return createHash('sha256').update(digests.join()).digest('hex');
};

/** Applies `read`, a system's `restored` or `exported`, to the states in the snapshots. */
const readWith = <T extends HostTypes, A>(
  definition: SystemDefinition<T>,
  constants: T['constants'],
  initial: T['state'],
  { snapshots, lost }: Pick<NewNode, 'snapshots' | 'lost'>,
  read: (...parts: Parameters<SnapshotParts<T['state']>['restored']>) => E.Either<string, A>,
  replicas: ReplicaPaths | undefined,
): E.Either<string, A> => {
  const pool = definition.acceptsByteViews?.(constants) === true ? new BytePool() : undefined;
  const model = definition.refinement.trace.strip(initial);
  const loaded = loadOneCopy(snapshots, replicas, { allocate: pool?.take.bind(pool), model });
  if (E.isLeft(loaded)) return loaded;
  const upToDate = migratedAll(definition, constants, loaded.right);
  if (E.isLeft(upToDate)) return upToDate;
  const was = clusterOf(snapshots);
  const stateIn = (stripped: unknown): T['state'] => definition.refinement.trace.restore(initial, stripped);
  const made = E.tryCatch(
    () => read(initial, thenOf(upToDate.right, was, stateIn), was, lost),
    (error) =>
      `this build cannot read the state in the snapshots (${String(error)}): restore them with the build that saved them`,
  );
  return E.isLeft(made) ? made : made.right;
};

/** What a snapshot with each mark may be missing, before the name of its node. */
const doubts = [
  [shortWalTerm, 'the writes in the lost part of the WAL of'],
  [divergedTerm, 'the acknowledged results that differ from those of the diverged replica'],
] as const;

const withDoubts = (report: RestoreReport, snapshots: readonly SnapshotFile[]): RestoreReport => {
  const marked = doubts.flatMap(([mark, words]) => {
    const nodes = snapshots.filter((file) => hasMark(file, mark)).map(({ facts }) => facts.node);
    return nodes.length === 0 ? [] : [`${words} ${nodes.join(' and ')}`];
  });
  return marked.length === 0 ? report : { ...report, lacks: [marked, report.lacks ?? []].flat().join(', and ') };
};

/** Whether `--lose` has already accepted all that is missing: the keys of the listed hosts, and no recent writes. */
const isGivenUp = ({ staleRanges = [] }: RestoreReport, { lost, snapshots }: NewNode): boolean =>
  lost.length > 0 && staleRanges.every(({ missing }) => missing) && withDoubts({}, snapshots).lacks === undefined;

/** The first state of a cluster like `config`, by default their own, that is restored from these snapshots. */
export const restoredState = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { restored, replicas }: SnapshotParts<T['state']>,
  config: ClusterConfig | undefined,
  from: Pick<NewNode, 'snapshots' | 'lost'>,
): Promise<E.Either<string, RestoreReport & { readonly state: unknown }>> => {
  const wrong = mismatch(from.snapshots) ?? notLost(from.lost, from.snapshots);
  if (wrong !== undefined) return E.left(wrong);
  // A client's keys and name resolution have callbacks, which cannot be copied for the judge.
  const own: Partial<ClusterConfig> & ClusterDescription = config ?? clusterIn(clusterOf(from.snapshots));
  const { keys: _keys, names: _names, ...described } = own;
  const constants = await definition.constantsFor(described, 'judge');
  if (E.isLeft(constants)) return E.left(constants.left.join('; '));
  const initial = definition.refinement.protocol.init(constants.right, own.nodes[0]?.address as EndPoint);
  const beginning = readWith(definition, constants.right, initial, from, restored, replicas);
  if (E.isLeft(beginning)) return beginning;
  const { state, lacks, staleRanges } = beginning.right;
  const report = withDoubts({ ...(lacks && { lacks }), ...(staleRanges && { staleRanges }) }, from.snapshots);
  return E.right({ ...report, state });
};

/** A dry run of a restore. It writes nothing, and does not keep the state. */
export const tryRestore = async <T extends HostTypes>(
  ...given: Parameters<typeof restoredState<T>>
): Promise<E.Either<string, RestoreReport>> => {
  const restored = await restoredState(...given);
  if (E.isLeft(restored)) return restored;
  const { state: _, ...report } = restored.right;
  return E.right(report);
};

/** How other systems of the same service read the snapshots of this one. */
export const sourceOf = <T extends HostTypes>(
  definitionFor: (node: NewNode) => SystemDefinition<T>,
  { service, agreed, exported }: PortableSnapshots<T['state']>,
  replicas: ReplicaPaths | undefined,
): SnapshotSource => ({
  service,
  agreed,
  exported: async ({ application }, node) => {
    const definition = definitionFor(node);
    // The new cluster's parameters are those of another system. Its application is the same, perhaps at another path.
    const was = { ...clusterIn(clusterOf(node.snapshots)), application };
    const constants = await definition.constantsFor(was, 'judge');
    if (E.isLeft(constants)) return E.left(`the snapshots' configuration is not valid: ${constants.left.join('; ')}`);
    const now = agreed === undefined ? {} : definition.agreed(constants.right);
    const changed = clusterOf(node.snapshots).terms.find(({ name, value }) => name in now && now[name] !== value);
    if (changed !== undefined)
      return E.left(`the snapshots were saved with the ${changed.name} ${changed.value}: pass that module as --system`);
    const initial = definition.refinement.protocol.init(constants.right, was.nodes[0]?.address as EndPoint);
    return readWith(definition, constants.right, initial, node, exported, replicas);
  },
});

/** The node's first state, if the data fits the new cluster. `Left`: one sentence. */
const beginningOf = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { restored, portable, replicas, usedBytes: measure }: SnapshotParts<T['state']>,
  constants: T['constants'],
  config: ClusterConfig,
  node: NewNode,
): Promise<E.Either<string, Beginning<T['state']> & RestoreReport & Partial<Pick<PlacedData, 'fingerprint'>>>> => {
  const { source, memoryBytesMax, snapshots } = node;
  const initial = definition.refinement.protocol.init(constants, node.node.address);
  const limitFor = (oldQuotaBytes: number): number => restoreLimit(memoryBytesMax, oldQuotaBytes, config.application);
  const fitOf = (loads: readonly number[], limitBytes: number, isSharded: boolean): ReturnType<typeof checkFit> =>
    checkFit({
      application: config.application,
      loads,
      limitBytes,
      memoryBytesMax,
      isSharded,
      isOfEarlierRelease: isOfEarlierRelease(snapshots),
    });
  if (portable?.placed === undefined) {
    if (node.placement !== undefined) return E.left(`${config.system} has no shards, so remove --placement`);
    const whole =
      portable === undefined || source === undefined
        ? readWith(definition, constants, initial, node, restored, replicas)
        : importedBy(portable, initial, await source.exported(config, node));
    if (E.isLeft(whole)) return whole;
    const memory = definition.health?.state?.(whole.right.state).memory;
    const usedBytes = measure?.(whole.right.state) ?? memory?.usedBytes ?? 0;
    const fit = fitOf([usedBytes], limitFor(Math.max(usedBytes, memory?.limitBytes ?? 0)), false);
    return E.isLeft(fit) ? fit : E.right({ ...whole.right, ...fit.right });
  }
  const read =
    (await source?.exported(config, node)) ??
    readWith(definition, constants, initial, node, portable.exported, replicas);
  if (E.isLeft(read)) return read;
  const choices =
    node.placement === undefined
      ? defaultPlacements(snapshots)
      : namedPlacement(snapshots, node.placement, node.wholeTags === true);
  const { exported, loads, limitBytes, tagProblem, ...layout } = portable.placed(initial, read.right.state, {
    ...choices,
    memoryBytesMax,
    limitFor,
  });
  const fit = fitOf(loads, limitBytes, layout.placement === 'spread');
  if (E.isLeft(fit)) return E.left(tagProblem === undefined ? fit.left : `${fit.left}. Also, ${tagProblem}`);
  const warning = [fit.right.warning ?? [], tagProblem ?? []].flat().join('. Also, ');
  const share = importedBy(portable, initial, E.right({ ...read.right, state: exported }));
  if (E.isLeft(share)) return share;
  return E.right({
    ...share.right,
    ...(warning !== '' && { warning }),
    ...(layout.fingerprint !== undefined && layout),
  });
};

/**
 * Creates the node's data directory, which must be empty or absent, and reports any data that may be missing. `Left` is
 * an error message.
 */
export const makeNode = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  shape: SystemShape,
  parts: SnapshotParts<T['state']>,
  config: ClusterConfig,
  node: NewNode,
): Promise<E.Either<string, RestoreReport>> => {
  const { directory, snapshots, lost, source } = node;
  const { id } = node.node;
  const [first] = snapshots as readonly [SnapshotFile];
  if (first.facts.system !== config.system && (source === undefined || source.service !== parts.portable?.service))
    return E.left(
      `${first.path} is a snapshot of ${first.facts.system}, but "${config.cluster}" runs ${config.system}`,
    );
  const constants = await definition.constantsFor(config, 'judge');
  if (E.isLeft(constants)) return E.left(constants.left.join('; '));
  const agreed = definition.agreed(constants.right);
  const wrong = mismatch(snapshots) ?? misfit(config, agreed, node) ?? notLost(lost, snapshots);
  if (wrong !== undefined) return E.left(wrong);
  const { trace } = definition.refinement;
  const beginning = await beginningOf(definition, parts, constants.right, config, node);
  if (E.isLeft(beginning)) return beginning;
  const { state: restored, revised, fingerprint, ...told } = beginning.right;
  const report = withDoubts(told, snapshots);
  if (report.lacks !== undefined && node.acceptsLoss !== true && !isGivenUp(report, node))
    return E.left(`the snapshots may be missing ${report.lacks}. To restore them all the same, pass --accept-loss`);
  const bump = node.bumpRevision ?? 'date';
  const bumped = bump === 0 ? undefined : parts.bumpRevision?.(restored, bump);
  if (bumped === undefined && node.bumpRevision)
    return E.left('only the application etcd has revisions, so remove --bump-revision');
  const state = bumped ?? restored;
  const rejoins = letsForgottenIn(definition);
  const advanced = rejoins ? parts.replicas?.afterFirstEntry?.(state) : undefined;
  const { system, cluster } = config;
  const identity = {
    ...{ system, cluster, node: id, life: drawNumber(), clockSinceMs: Date.now() },
    terms: clusterSettingsOf(
      config,
      shape,
      agreed,
      digestOf(snapshots, revised, fingerprint, bumped === undefined ? 0 : bump, advanced !== undefined),
    ),
  };
  // An earlier release would serve the store without raising its revision, so it must not open the directory.
  const awaitsDate = bumped !== undefined && bump === 'date';
  const version = awaitsDate
    ? currentVersion(definition)
    : writtenVersion(definition, Math.max(...snapshots.map(versionOf)));
  const stored = (s: T['state']): unknown => reverted(definition, constants.right, trace.strip(s), version);
  const origin =
    advanced === undefined ? state : definition.refinement.protocol.init(constants.right, node.node.address);
  // The group's other nodes may start empty, at position 0. Their first entry would conflict with a compacted one here.
  const firstState = isInLaterGroup(config.nodes, node.node.address) ? state : (advanced ?? state);
  const folder = makeDataDirectory(systemDisk, directory, {
    identity,
    state: stored(firstState),
    stateVersion: definition.stateVersion,
    protocolVersion: version,
    origin: rejoins ? stored(origin) : undefined,
    writeOtherFiles: () =>
      writeFormerNames(
        directory,
        snapshots.map(({ facts }) => facts),
      ),
  });
  if (E.isRight(folder)) restrictToOwner(directory);
  return E.map(() => report)(folder);
};
