/** A node that keeps what it does on disk, and goes on from there when it is started again. */
import { drawNumber } from '../birth/draw.js';
import type { Term } from '../birth/messages.js';
import { systemDisk } from '../host/disk.js';
import type { Durations } from '../host/durations.js';
import { folderProblem, restrictToOwner } from '../host/folder.js';
import { realTime } from '../host/real-time.js';
import type { SystemDefinition } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { DirectoryWatch } from '../storage/directory-watch.js';
import type { FolderLock } from '../storage/folder-lock.js';
import { KeptNode, type KeptParts } from '../storage/kept-node.js';
import { NodeStore } from '../storage/node-store.js';
import { currentReplay, replayFor } from '../storage/replay.js';
import type { ClusterConfig } from './cluster-file/cluster-file.js';
import { DurableClock } from './durable-clock.js';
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
}

const writable = <K>(kept: K, directory: string): E.Either<string, K> => {
  const problem = folderProblem(directory);
  return problem === undefined ? E.right(kept) : E.left(`its folder ${directory} cannot be written: ${problem}`);
};

/**
 * Opens the node's folder, and lets `keeper` resume the state that it holds. A folder that remembers a birth stays as
 * it is until `KeptNode.begin`: the others may yet say that it is of another one. `Left`: one sentence without its
 * first words.
 */
export const openDurable = async <T extends HostTypes>({
  config,
  joins,
  lock,
  syncTimes,
  ...given
}: DurableParts<T>): Promise<E.Either<string, Durable<T>>> => {
  const { definition, me } = given;
  if (!lock.take(given.directory))
    return E.left(`its folder ${given.directory} is in use by another process: stop that one, or name another folder`);
  const identity = journalIdentity(config, me);
  const disk = syncTimes === undefined ? systemDisk : timedDisk(syncTimes);
  const watch = new DirectoryWatch(disk, given.directory, given.onFailure);
  const parts: KeptParts<T> = {
    ...{ ...given, identity, owner: identity, disk: watch.disk },
    ...{ draw: drawNumber, wallMs: Date.now, soon: realTime.soon, afterStep: queueMicrotask, waits: true },
  };
  const store = NodeStore.open(parts);
  if (E.isLeft(store)) return store;
  // Only now is it known to be this node's directory. An operator or an earlier release may have created it.
  restrictToOwner(given.directory);
  if (joins && store.right.birth !== null)
    return E.left(
      `its folder ${given.directory} remembers what it promised: start it without --join, or, if it was removed, on a new folder`,
    );
  const header = store.right.recordsHeader();
  if (E.isLeft(header)) return header;
  const replay =
    header.right === undefined
      ? E.right(currentReplay(definition, given.constants))
      : await replayFor(definition, given.directory, header.right);
  if (E.isLeft(replay)) return replay;
  const resumed = KeptNode.resume(store.right, parts, replay.right);
  if (E.isLeft(resumed)) return resumed;
  const kept = store.right.birth === null ? resumed.right.begin() : writable(resumed.right, given.directory);
  if (E.isLeft(kept)) return kept;
  const { gate, recoveredClock: recovered } = kept.right;
  const clock = new DurableClock({
    disk: watch.disk,
    directory: given.directory,
    life: store.right.life,
    recovered,
    gate,
  });
  return E.right({ kept: kept.right, clock, watch });
};
