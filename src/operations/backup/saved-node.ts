/** Saves a snapshot from a node's data directory. It only reads the directory, so the node can keep running. */

import { linkSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { type MachineTime, machineTime } from '../../host/real-time.js';
import { isMarkedDiverged } from '../../node/storage/divergence.js';
import { type Identity, readIdentity, versionsIn } from '../../node/storage/identity.js';
import { replayFor } from '../../node/storage/replay.js';
import type { ClockAtSave, SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { blamingEdit, symptomIn } from '../../node/storage/state-digests.js';
import { readBackProblem, writeVerifiable } from '../../node/storage/state-file.js';
import { readSteadily } from '../../node/storage/steady-read.js';
import { messageOf, problemOf } from '../../node/storage/storage-problem.js';
import { noteWalExtent } from '../../node/storage/wal-extent.js';
import { headerIn, pinProblem, recoveredFrom } from '../../node/storage/wal-recovery.js';
import { clusterIn, type SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { reverted, versionField, writtenVersion } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { handlePendingSignals, withDraft } from './draft-directory.js';
import { readFormerNames } from './former-names.js';
import { clockAtSave, type DirectoryFacts, factsOf } from './saved-facts.js';
import { headWith, type SnapshotFacts } from './snapshot-file.js';

/** Describes a saved snapshot. */
export interface Saved {
  readonly facts: SnapshotFacts;
  /** The size of the file. */
  readonly bytes: number;
  /** Set if the snapshot lacks writes, because a part of the WAL is lost, or if its replica has diverged. */
  readonly warning?: string;
}

/** Extra context for a data directory that was copied from another machine. */
export interface CopiedFrom {
  /** That machine's clocks at the moment of the copy. */
  readonly machine: MachineTime;
  /** The cluster's application, by its path on this machine. */
  readonly application: string | null;
  /** Gets the state as it was stored, so that the caller need not load it again. */
  readonly onStored: (state: unknown) => void;
}

/** How a data directory is saved. */
export interface SaveOptions {
  readonly copied?: CopiedFrom;
  /** Saves a directory although it has lost a part of its WAL. */
  readonly acceptsLoss?: boolean | undefined;
}

/** The state and metadata recovered from a data directory. */
interface Found<S> extends DirectoryFacts {
  readonly constants: unknown;
  readonly state: S;
  readonly clock: ClockAtSave;
}

const disk = systemDisk;

class UnreadableSnapshot extends Error {}

const otherCodeAdvice =
  'Save with the code that the node executes, and with the files and environment variables that this code reads. During a deployment, those are the old ones until the switch';

/**
 * An application's module may have been replaced since the WAL was written. A follower's WAL holds no replies, so
 * replaying it with another version would succeed, with a state that the cluster never had.
 */
const changedTerm = ({ terms }: Identity, now: Readonly<Record<string, string>>): string | undefined => {
  const term = terms.find(({ name, value }) => name in now && now[name] !== value);
  return (
    term &&
    `was written with the ${term.name} ${term.value}, which is now ${now[term.name]}: put the earlier version back to save it`
  );
};

/** One attempt to read the directory. The node may be writing to it, so a retry can resolve an inconsistency. */
const found = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  directory: string,
  copied: CopiedFrom | undefined,
): Promise<E.Either<string, Found<T['state']>>> => {
  const nothing = E.left(`${directory} has no state to save, because its node has not joined a cluster yet`);
  const identity = readIdentity(disk, directory);
  if (E.isLeft(identity)) return identity;
  const owner = identity.right;
  if (owner === undefined || owner.birth === null) return nothing;
  const tooOld = pinProblem({ definition, directory }, owner);
  if (tooOld !== undefined) return E.left(tooOld);
  const header = headerIn({ disk, directory, owner }, owner);
  if (E.isLeft(header)) return E.left(messageOf(header.left));
  if (header.right === undefined) return nothing;
  const { nodes } = header.right;
  const me = nodes.find(({ id }) => id === owner.node)?.address as EndPoint;
  const local = copied === undefined ? header.right : { ...header.right, application: copied.application };
  const constants = await definition.constantsFor(clusterIn(local), 'judge');
  if (E.isLeft(constants)) return E.left(`its WAL cannot be replayed: ${constants.left.join('; ')}`);
  const changed = changedTerm(owner, definition.agreed(constants.right));
  if (changed !== undefined) return E.left(`${directory} ${changed}`);
  const parts = { disk, directory, owner, definition, me, constants: constants.right, mayRun: true };
  const replay = await replayFor(definition, directory, local);
  if (E.isLeft(replay)) return replay;
  // Before the WAL is read: a key whose TTL is extended while the WAL is being replayed must not count as expired.
  const machine = copied?.machine ?? machineTime();
  const gapAfter = noteWalExtent(parts, owner.life);
  const recovered = recoveredFrom(parts, owner, replay.right);
  if (E.isLeft(recovered)) {
    const symptom = symptomIn(problemOf(recovered.left));
    return E.left(symptom === undefined ? messageOf(recovered.left) : `${blamingEdit(symptom)}. ${otherCodeAdvice}`);
  }
  // The cluster may have switched since node.json was read. Saving that state in the older form would lose data.
  const after = readIdentity(disk, directory);
  if (E.isLeft(after)) return after;
  // An idle node may not have logged a step yet.
  const state = recovered.right.state ?? definition.refinement.protocol.init(constants.right, me);
  const mayLeap = definition.toleratesClockLeap?.(state) === true;
  const clock = clockAtSave(directory, owner, recovered.right.lastMs, mayLeap, machine);
  const gap = gapAfter(recovered.right);
  // A backup must not count this node towards its quorum.
  if (gap !== undefined && copied !== undefined) return E.left(gap);
  return E.right({
    identity: after.right ?? owner,
    header: header.right,
    constants: constants.right,
    state,
    clock,
    gap,
    isDiverged: isMarkedDiverged(disk, directory),
    formerNames: readFormerNames(directory),
  });
};

/** Whether `path` is directly inside the data directory, where the node could mistake it for its own file. */
const isWithin = (directory: string, path: string): boolean => {
  try {
    return realpathSync(dirname(path)) === realpathSync(directory);
  } catch {
    // The later read or write reports the error.
    return false;
  }
};

const warningOf = ({ gap, isDiverged }: DirectoryFacts, directory: string): string | undefined =>
  isDiverged === true
    ? `the state in ${directory} differed from the other replicas' (STATE_DIFFERS), so a restore prefers their snapshots. Save the other nodes too`
    : gap && `${gap}, so the snapshot lacks the later writes. Save the other nodes too, if there are any`;

/** Creates the file only once it is whole. */
const writeWhole = (path: string, write: (file: string) => number): Promise<number> =>
  withDraft(path, async (draft) => {
    const file = join(draft, 'snapshot');
    const bytes = write(file);
    await handlePendingSignals();
    try {
      // Unlike a rename, this cannot replace a file that appeared meanwhile.
      linkSync(file, path);
    } catch (error) {
      if (disk.exists(path)) throw error;
      // Some file systems have no hard links.
      disk.rename(file, path);
    }
    return bytes;
  });

/**
 * Writes the state as of the last complete WAL record to a new file. It includes every write that the node has
 * acknowledged, because a node syncs its WAL before it replies. `Left` is an error message.
 */
export const saveNode = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  parts: SnapshotParts<T['state']>,
  directory: string,
  path: string,
  { copied, acceptsLoss = false }: SaveOptions = {},
): Promise<E.Either<string, Saved>> => {
  if (disk.exists(path)) return E.left(`${path} already exists. Choose a new file name`);
  if (isWithin(directory, path))
    return E.left(`the snapshot cannot be written inside the data directory ${directory}. Choose a file elsewhere`);
  const read = await readSteadily(disk, directory, () => found(definition, directory, copied)).catch(
    (error: unknown) => {
      if (!isSystemError(error)) throw error;
      return E.left(`${directory} cannot be read (${error.code})`);
    },
  );
  if (E.isLeft(read)) return read;
  const { gap } = read.right;
  if (gap !== undefined && !acceptsLoss)
    return E.left(`${gap}. Save the other nodes, if there are any, or pass --accept-loss to save the earlier writes`);
  const state = parts.rebased?.(read.right.state, read.right.clock) ?? read.right.state;
  const version = writtenVersion(definition, versionsIn(read.right.identity).pinned);
  const facts = { ...factsOf(read.right, parts, state), ...versionField(version) };
  try {
    const stored = reverted(definition, read.right.constants, definition.refinement.trace.strip(state), version);
    const head = headWith(facts);
    const write = (file: string): number => {
      const size = writeVerifiable(disk, file, head, stored, { isNew: true });
      const problem = readBackProblem(disk, file, size);
      if (problem === undefined) return size;
      disk.remove(file);
      throw new UnreadableSnapshot(problem);
    };
    // The files of a cluster's backup are in a draft already.
    const bytes = copied === undefined ? await writeWhole(path, write) : write(path);
    disk.syncFolder(dirname(path));
    copied?.onStored(stored);
    const warning = warningOf(read.right, directory);
    return E.right({ facts, bytes, ...(warning && { warning }) });
  } catch (error) {
    if (error instanceof UnreadableSnapshot) return E.left(`${path} cannot be read back: ${error.message}`);
    return E.left(`${path} cannot be written: ${refusalWords(error)}`);
  }
};
