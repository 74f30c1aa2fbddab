/** A node that keeps what it does on disk, and goes on from there when it is started again. */

import { drawNumber } from '../birth/draw.js';
import type { Term } from '../birth/messages.js';
import type { RollbackEvidence, Witness } from '../birth/witness.js';
import { overwriteFile, systemDisk } from '../host/disk.js';
import type { Durations } from '../host/durations.js';
import { folderProblem, restrictToOwner } from '../host/folder.js';
import { realTime } from '../host/real-time.js';
import type { SystemDefinition } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { DirectoryWatch } from '../storage/directory-watch.js';
import type { FolderLock } from '../storage/folder-lock.js';
import { hasIdentity } from '../storage/identity.js';
import type { KeptNode, KeptParts, StateKeeper } from '../storage/kept-node.js';
import { restoredFrom } from '../storage/origin.js';
import { currentReplay, replayFor } from '../storage/replay.js';
import { type SetAside, StorageGuard } from '../storage/storage-guard.js';
import { messageOf, type StorageProblem } from '../storage/storage-problem.js';
import type { ClusterConfig } from '../system/cluster-file/cluster-file.js';
import { DurableClock } from './durable-clock.js';
import { realMachine } from './machine.js';
import { journalIdentity } from './node-journal.js';
import { timedDisk } from './node-times.js';

/** What it is made of. */
export interface DurableParts<T extends HostTypes>
  extends Pick<KeptParts<T>, 'constants' | 'directory' | 'keeper' | 'onFailure' | 'onStateNotWritten'> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterConfig;
  readonly me: EndPoint;
  /** What decides what is executed (`termsOf`). */
  readonly terms: readonly Term[];
  /** Whether the node lost its folder, and is to be let in again: it must not remember anything. */
  readonly joins: boolean;
  /** Whether the node replaces damaged storage by a new incarnation. Otherwise it refuses to start. */
  readonly mayRejoin: boolean;
  readonly onSetAside: ((setAside: SetAside) => void) | undefined;
  /** Started here; the caller stops it, whatever comes of this. */
  readonly witness: Witness;
  /** Taken here; the caller releases it, whatever comes of this. */
  readonly lock: FolderLock;
  /** Where it counts how long the disk takes, if it does. */
  readonly syncTimes: Durations | undefined;
}

/** A durable node and its clock. */
export interface Durable<T extends HostTypes> {
  readonly kept: KeptNode<T>;
  readonly clock: DurableClock;
  /** The caller starts and stops it. It reports to `onFailure`. */
  readonly watch: DirectoryWatch;
  /** The caller begins the WAL through it, and closes it. */
  readonly guard: StorageGuard<T>;
  /** Whether this process set files aside, and so is the first of a new incarnation. */
  readonly isRenewed: boolean;
  /** With `--join` in a restored cluster: the restored state, from which that cluster's log starts. */
  readonly joinsFrom: T['state'] | undefined;
}

const writable = <K>(kept: K, directory: string): E.Either<string, K> => {
  const problem = folderProblem(directory);
  return problem === undefined
    ? E.right(kept)
    : E.left(`its data directory ${directory} cannot be written: ${problem}`);
};

type RecoveryParts<T extends HostTypes> = Pick<
  DurableParts<T>,
  'definition' | 'constants' | 'directory' | 'config' | 'joins' | 'witness'
> & { readonly guard: StorageGuard<T> };

/** Recovers the node, and asks its peers whether they saw it further. A new incarnation does not wait for them. */
const recoverChecked = async <T extends HostTypes>(
  { definition, constants, directory, config, joins, witness, guard }: RecoveryParts<T>,
  hasPast: boolean,
): Promise<E.Either<StorageProblem, KeptNode<T>>> => {
  const store = guard.open();
  if (E.isLeft(store)) return store;
  // Only now is it known to be this node's directory. An operator or an earlier release may have created it.
  restrictToOwner(directory);
  if (joins && store.right.birth !== null)
    return E.left(
      `--join needs an empty data directory, but ${directory} holds this node's state. Start it without --join. If the node was removed from the cluster, use a new directory`,
    );
  const header = store.right.recordsHeader();
  if (E.isLeft(header)) return header;
  const replay =
    header.right === undefined
      ? E.right(currentReplay(definition, constants))
      : await replayFor(definition, directory, header.right);
  if (E.isLeft(replay)) return replay;
  const kept = guard.resume(store.right, replay.right);
  if (E.isLeft(kept)) return kept;
  witness.start(guard.peerMarks);
  const checked = new Promise<RollbackEvidence | undefined>((resolve) => witness.check(guard.progress, resolve));
  const evidence = hasPast ? await checked : undefined;
  return evidence === undefined ? kept : E.left(guard.rolledBack(evidence.mark, nodeNameIn(config, evidence.witness)));
};

/** The ID of the node at `address`, or the address if the configuration does not list it. */
export const nodeNameIn = ({ nodes }: Pick<ClusterConfig, 'nodes'>, address: EndPoint): string =>
  nodes.find((node) => node.address === address)?.id ?? address;

/**
 * Opens the node's folder, and lets `keeper` resume the state that it holds. A folder that remembers a birth stays as
 * it is until `KeptNode.begin`: the others may yet say that it is of another one. `Left`: one sentence without its
 * first words.
 */
export const openDurable = async <T extends HostTypes>({
  config,
  joins,
  mayRejoin,
  onSetAside,
  witness,
  lock,
  syncTimes,
  ...given
}: DurableParts<T>): Promise<E.Either<string, Durable<T>>> => {
  const { definition, me } = given;
  if (!lock.take(given.directory))
    return E.left(
      `its data directory ${given.directory} is in use by another process. Stop that process, or choose another directory`,
    );
  const identity = journalIdentity(config, me);
  const disk = syncTimes === undefined ? systemDisk : timedDisk(syncTimes);
  const watch = new DirectoryWatch(disk, given.directory, given.onFailure);
  let state: T['state'] | undefined;
  let isRenewed = false;
  // The host must not resume a state before the peers have confirmed it: it cannot be reset afterwards.
  const keeper: StateKeeper<T['state']> = {
    resume: (found) => {
      state = found;
    },
    get state() {
      return given.keeper.state;
    },
  };
  const parts: KeptParts<T> = {
    ...given,
    keeper,
    identity,
    owner: identity,
    disk: watch.disk,
    draw: drawNumber,
    wallMs: Date.now,
    soon: realTime.soon,
    afterStep: queueMicrotask,
    waits: true,
  };
  const guard = new StorageGuard(parts, {
    mayRejoin,
    overwrite: overwriteFile,
    time: realTime,
    onSetAside: (setAside) => {
      isRenewed = true;
      onSetAside?.(setAside);
    },
  });
  witness.members = () => (state === undefined ? [] : (definition.health?.state?.(state).members ?? []));
  const recovery = { ...given, config, joins, witness, guard };
  let resumed = await recoverChecked(recovery, hasIdentity(disk, given.directory));
  if (E.isLeft(resumed)) {
    const setAside = guard.setAside(resumed.left);
    if (E.isLeft(setAside)) return setAside;
    resumed = await recoverChecked(recovery, false);
    if (E.isLeft(resumed)) return E.left(messageOf(resumed.left));
  }
  if (state !== undefined) given.keeper.resume(state);
  const { store } = resumed.right;
  const joinsFrom = joins && mayRejoin && restoredFrom(store) !== undefined ? state : undefined;
  // This closure lives as long as the node, and the state may be large.
  state = undefined;
  const kept = store.birth === null ? resumed.right.begin() : writable(resumed.right, given.directory);
  if (E.isLeft(kept)) return kept;
  const { gate, recoveredClock: recovered } = kept.right;
  const clock = new DurableClock({
    machine: realMachine,
    disk: watch.disk,
    directory: given.directory,
    life: store.life,
    recovered,
    gate,
  });
  return E.right({ kept: kept.right, clock, watch, guard, isRenewed, joinsFrom });
};
