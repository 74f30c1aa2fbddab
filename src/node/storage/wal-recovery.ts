/**
 * Recovers a node's state from its last checkpoint and WAL. Recovery only reads, so tools can use the same code to
 * inspect the data directory of a running node.
 */

import { basename, join } from 'node:path';
import { type Disk, isSystemError } from '../../host/disk.js';
import {
  durableBlocks,
  type HeaderFault,
  isRefusalMark,
  type JournalHeader,
  JournalReader,
  journalFileName,
  readJournalHeader,
} from '../../host/journal/index.js';
import { BytePool } from '../../network/codec/byte-pool.js';
import { osProblem, problemText, reworded } from '../../platform/problem.js';
import { replayAsWritten, replayAsWrittenEarlier } from '../../protocol/purity/caught-writes.js';
import { inMode } from '../../protocol/purity/mode.js';
import { noteLoaded } from '../../protocol/values/loaded.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import { actionIn } from '../../refinement/host/action-text.js';
import { refineStep } from '../../refinement/host/macro-step.js';
import type { Transition } from '../../refinement/host/transition.js';
import {
  type ReplayRefusal,
  type StoredMonitor,
  toAdopt,
  unstarted,
  usable,
} from '../../refinement/monitor/history.js';
import type { MonitorLink } from '../../refinement/monitor/monitor.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion, currentVersion, migrated, versionProblem } from '../../refinement/versions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { StopNode } from '../../spec/stop-node.js';
import type { WalPosition } from '../bootstrap/rollback-witness.js';
import { strangeField } from './checkpoint-shape.js';
import { type Identity, otherVersion, type StoreOwner, snapshotTerm, startThat, versionsIn } from './identity.js';
import { placeFile } from './place-file.js';
import type { Replay } from './replay.js';
import { ReplayedMonitor } from './replayed-monitor.js';
import { blamingEdit, editIn, replayDiffers } from './state-digests.js';
import { damagedSnapshot, readSnapshot } from './state-file.js';
import { type Damage, damaged, type StorageProblem } from './storage-problem.js';

/** A WAL file's position in write order. `incarnation` counts process starts; it is not the incarnation ID. */
export interface Place {
  readonly incarnation: number;
  readonly file: number;
}

/** The position of a node's first WAL file. */
export const firstPlace: Place = { incarnation: 1, file: 1 };

/** The name of the checkpoint that precedes the first step of a WAL file. */
export const stateFile = ({ incarnation, file }: Place): string => `state.${incarnation}.${file}`;

const placeIn = (name: string, pattern: RegExp): Place | undefined => {
  const match = pattern.exec(name)?.groups;
  return match && { incarnation: Number(match.incarnation), file: Number(match.file) };
};

/** Parses a checkpoint's file name. Returns `undefined` for any other name. */
export const statePlace = (name: string): Place | undefined =>
  placeIn(name, /^state\.(?<incarnation>\d+)\.(?<file>\d+)$/);
const journalPlace = (name: string) => placeIn(name, /\.(?<incarnation>\d+)\.(?<file>\d{6,})\.journal$/);

/** Parses the name of a checkpoint or a WAL file. Returns `undefined` for any other name. */
export const placeOfFile = (name: string): Place | undefined => statePlace(name) ?? journalPlace(name);

export const isBefore = (a: Place, b: Place): boolean =>
  a.incarnation < b.incarnation || (a.incarnation === b.incarnation && a.file < b.file);

/** The location and owner of a WAL. */
export interface RecordsParts {
  readonly disk: Disk;
  readonly directory: string;
  readonly owner: StoreOwner;
}

/** The inputs for replaying a WAL. */
export interface FollowedParts<T extends HostTypes> extends RecordsParts {
  readonly definition: SystemDefinition<T>;
  /** A private copy, which must not be shared. */
  readonly constants: T['constants'];
  readonly me: EndPoint;
  /** Whether the node may be running, and appending to the WAL. */
  readonly mayRun?: boolean;
  /** If set, a WAL whose state digests do not match is replayed and reported here, instead of being refused. */
  readonly onStateChanged?: ((message: string) => void) | undefined;
  /** The node's monitor, if it runs one. `save` returns its state after the last step. */
  readonly monitor?: { readonly link: MonitorLink<T>; save(): StoredMonitor | undefined } | undefined;
}

/** `state` as a restart leaves it: without the state transfers in progress. */
export const withoutTransfers = <T extends HostTypes>(
  { definition }: Pick<FollowedParts<T>, 'definition'>,
  state: T['state'],
): T['state'] => definition.refinement.trace.transfers?.without(state) ?? state;

/** Whether a start may continue the WAL of the previous start, in the directory of `identity`. */
export const allowsContinuedWal = <T extends HostTypes>(
  { definition }: FollowedParts<T>,
  identity: Identity,
): boolean => versionsIn(identity).pinned >= (definition.refinement.trace.continuesWalSince ?? Infinity);

/** The first and the last of the WAL files that were replayed, and the header of the last start among them. */
export interface ReplayedWal {
  readonly first: Place;
  readonly last: Place;
  readonly header: JournalHeader;
}

/** The result of recovery. */
export interface Recovered<S> {
  /** `undefined` if there is no checkpoint and the node never took a step. */
  readonly state: S | undefined;
  /** The last stored clock reading. */
  readonly lastMs: number;
  /** The protocol version under which its files were written; `undefined` if it has none yet. */
  readonly version: number | undefined;
  /** The end of the WAL. */
  readonly position: WalPosition;
  readonly wal?: ReplayedWal | undefined;
  /** The monitor that goes with `state`, if the node runs one. */
  readonly monitor?: StoredMonitor | undefined;
  /** The replayed steps that the monitor refused: at most one of each start. */
  readonly refusals?: readonly ReplayRefusal[];
}

/** The position of a node that has no WAL. */
export const noPosition: WalPosition = { start: 0, step: 0 };

/**
 * Runs `read`. An I/O error is reported as a string and not as `Damage`, because the files may be intact. The node then
 * stops, instead of setting them aside and rejoining without state.
 */
const reading = <A>(directory: string, read: () => E.Either<StorageProblem, A>): E.Either<StorageProblem, A> => {
  try {
    return read();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return E.left(osProblem(error, `its data directory ${directory} cannot be read (${error.code})`));
  }
};

/** A checkpoint's header. */
export interface StateHead {
  /** The node's clock when it was written. */
  readonly nowMs: number;
  /** The state's format version (`NodeDefinition.stateVersion`). Default 1. */
  readonly version?: number | undefined;
  /** The writer's incarnation ID, and the file's original name. Earlier builds wrote neither. */
  readonly life?: number;
  readonly name?: string;
  /** The protocol version whose form the state has; absent: 1. */
  readonly protocolVersion?: number;
}

/**
 * The header of a node that runs a monitor. The field has its own version, the module's digest, and a build that
 * cannot use it loses no data. The directory's version therefore stays, and a rollback still works.
 */
export interface MonitoredHead extends StateHead {
  readonly monitor?: StoredMonitor;
}

const missing = (path: string): E.Either<Damage, never> =>
  E.left({ ...damaged(`${path} is missing`), isMissing: true });

/** Detects a renamed or foreign file. Incarnation IDs are random, so they also identify the cluster and the node. */
const misplaced = (
  path: string,
  { life, name }: Pick<StateHead, 'life' | 'name'>,
  identity: Identity,
): Damage | undefined => {
  if (life === undefined ? identity.version > 1 : life !== identity.life)
    return damaged(`${path} was written by another node or incarnation`);
  return name === undefined || name === basename(path) ? undefined : damaged(`${path} was written as ${name}`);
};

/** The position of the newest complete checkpoint. */
const lastState = ({ disk, directory }: RecordsParts): Place | undefined => {
  const places = disk.names(directory).flatMap((name) => statePlace(name) ?? []);
  return places.reduce<Place | undefined>((a, b) => (a !== undefined && isBefore(b, a) ? a : b), undefined);
};

/** The path of a WAL file. */
export const journalAt = ({ directory, owner }: RecordsParts, { incarnation, file }: Place): string =>
  join(directory, journalFileName(owner.node, incarnation, file));

/** Reads a WAL header. Returns `undefined` if the file is missing, or was just created and has no durable block. */
const headerOf = ({ disk }: RecordsParts, journal: string): E.Either<StorageProblem, JournalHeader | undefined> => {
  if (!disk.exists(journal)) return E.right(undefined);
  const header = readJournalHeader(journal, disk);
  if (E.isRight(header) || durableBlocks(disk, journal, 0) !== undefined)
    return E.mapLeft(({ why, isOtherVersion }: HeaderFault) =>
      isOtherVersion ? `${journal}: ${why}` : damaged(`${journal}: ${why}`),
    )(header);
  return E.right(undefined);
};

/** The header of the WAL file at `place`. It may be `undefined` only if the node never joined a cluster. */
const headerAt = (
  parts: RecordsParts,
  identity: Identity,
  place: Place,
): E.Either<StorageProblem, JournalHeader | undefined> => {
  const journal = journalAt(parts, place);
  const header = headerOf(parts, journal);
  if (E.isLeft(header)) return header;
  if (header.right !== undefined) {
    const { node, incarnation, file } = header.right;
    const foreign = misplaced(journal, { ...header.right, name: journalFileName(node, incarnation, file) }, identity);
    return foreign === undefined ? header : E.left(foreign);
  }
  // A WAL file is created before its checkpoint, and before the node joins. After joining, a missing file is damage.
  if (identity.birth === null) return header;
  if (parts.disk.exists(journal)) return E.left(damaged(`${journal} is damaged: it has no header`));
  const [later] = journalsAfter(parts, place);
  return missing(
    later === undefined || lastState(parts) !== undefined ? journal : join(parts.directory, stateFile(later)),
  );
};

/** The positions of the WAL files after `place`, in order. */
const journalsAfter = ({ disk, directory }: RecordsParts, place: Place): readonly Place[] =>
  disk
    .names(directory)
    .flatMap((name) => journalPlace(name) ?? [])
    .filter((other) => isBefore(place, other))
    .sort((a, b) => (isBefore(a, b) ? -1 : 1));

/** The first WAL file after `last` that has durable data. Replay did not reach it, so its checkpoint is missing. */
export const strayAfter = (parts: RecordsParts, last: Place): Place | undefined =>
  journalsAfter(parts, last).find((place) => durableBlocks(parts.disk, journalAt(parts, place), 0) !== undefined);

/**
 * The header of the WAL to replay, which describes the cluster at the time of writing. Returns `undefined` if there is
 * no WAL yet.
 */
export const headerIn = (
  parts: RecordsParts,
  identity: Identity,
): E.Either<StorageProblem, JournalHeader | undefined> =>
  reading(parts.directory, () => headerAt(parts, identity, lastState(parts) ?? firstPlace));

/** A checkpoint, migrated to the protocol version under which the WAL after it is replayed. */
interface Checkpoint {
  readonly state: unknown;
  readonly nowMs: number;
  readonly protocolVersion: number;
  readonly monitor: StoredMonitor | undefined;
}

/** The state after all steps that `reader` reads. */
const runThrough = <T extends HostTypes>(
  { definition, me, mayRun, onStateChanged }: FollowedParts<T>,
  replay: Replay,
  reader: JournalReader<unknown>,
  initial: unknown,
  sinceMs: number,
  onStep: ((taken: readonly Transition<HostTypes>[], step: number) => void) | undefined,
): E.Either<StorageProblem, { readonly state: unknown; readonly lastMs: number }> => {
  let state = initial;
  let lastMs = sinceMs;
  let firstEdit: string | undefined;
  for (let item = reader.next(); item.tag !== 'nothing'; item = reader.next()) {
    if (item.tag === 'fault') {
      // No later record shows that this block was synced, so the damage is treated as a write that a crash tore.
      if (!reader.wasDurable) break;
      // A running node may have completed the block since it was read. Check this after `wasDurable`: in the other
      // order, a block that was completed and synced between the two checks would be reported as damaged.
      if (mayRun === true && reader.wasOverwritten) break;
      return E.left(damaged(`${reader.path} is damaged: ${String(item.violation.evidence.why)}`));
    }
    // The node stopped on a refused step, and the fix for that bug may have added a field to the initial state. Forgive
    // a mismatch in the initial state's digest. Any other mismatch has already ended the replay.
    if (item.tag === 'ended' && isRefusalMark(item.why) && onStateChanged === undefined) firstEdit = undefined;
    if (item.tag !== 'step') continue;
    const { record } = item;
    let verdict: ReturnType<typeof refineStep<HostTypes>>;
    try {
      verdict = refineStep(replay.refinement, me, state, record);
    } catch (error) {
      if (!(error instanceof StopNode)) throw error;
      return E.left(
        `step ${record.step} in ${reader.path} cannot be replayed until the code is fixed: ${StopNode.wordsWithoutData(error)}`,
      );
    }
    const after = E.isLeft(verdict) ? undefined : (verdict.right.at(-1)?.after ?? state);
    const edit = editIn(definition, replay, me, record, state, after);
    if (edit !== undefined) {
      firstEdit ??= `step ${record.step} in ${reader.path} ${edit}`;
      const mayGoOn = onStateChanged !== undefined || typeof record.stateDigest !== 'number';
      if (after === undefined || !mayGoOn) return E.left(replayDiffers(firstEdit));
    }
    if (E.isLeft(verdict))
      return E.left(
        `step ${record.step} in ${reader.path} is not allowed by this build's protocol (${verdict.left.code} under version ${replay.version} of ${definition.name}): if the protocol has changed, declare the earlier rules in versions.earlier, or start the build that wrote the WAL and stop it with SIGTERM`,
      );
    state = after;
    onStep?.(verdict.right, record.step);
    for (const event of record.events) if (event.tag === 'clock') lastMs = event.timeMs;
  }
  if (firstEdit !== undefined && onStateChanged === undefined) return E.left(replayDiffers(firstEdit));
  if (firstEdit !== undefined) onStateChanged?.(`Acknowledged data may have changed: ${blamingEdit(firstEdit)}.`);
  return E.right({ state, lastMs });
};

/** Migrates a state from the replay's version to this build's, and applies the current constants. */
const ofNow = <T extends HostTypes>(
  { definition, constants, me, directory }: FollowedParts<T>,
  replay: Replay,
  state: unknown,
): E.Either<string, T['state']> => {
  const { protocol, trace } = definition.refinement;
  const current = currentVersion(definition);
  const stored = migrated(definition, constants, replay.refinement.trace.strip(state), replay.version, current);
  if (E.isLeft(stored)) return E.left(`the state in ${directory} cannot be read: ${stored.left}`);
  const initial = protocol.init(constants, me);
  const varying = replay.version < current ? definition.varying : undefined;
  const strange = varying && strangeField(trace.strip(initial), stored.right, varying);
  if (strange === undefined) return E.right(trace.restore(initial, stored.right));
  return E.left(
    `the state in ${directory} does not have the form of version ${current} after its migration (field ${strange}): fix migrate in versions.earlier`,
  );
};

/** The first WAL file of the next start, if that start continued from `end` without a checkpoint. */
const continuationOf = (parts: RecordsParts, end: WalPosition): E.Either<StorageProblem, Place | undefined> => {
  const place = { incarnation: end.start + 1, file: 1 };
  const path = journalAt(parts, place);
  const header = headerOf(parts, path);
  if (E.isLeft(header)) return header;
  const step = header.right?.followsStep;
  if (step === undefined) return E.right(undefined);
  if (step === end.step) return E.right(place);
  return E.left(damaged(`${path} follows step ${step}, but the WAL before it ends at step ${end.step}`));
};

const withRefusal = <S>(
  refusal: ReplayRefusal | undefined,
  later: E.Either<StorageProblem, Recovered<S>>,
): E.Either<StorageProblem, Recovered<S>> =>
  refusal === undefined || E.isLeft(later)
    ? later
    : E.right({ ...later.right, refusals: [refusal, ...(later.right.refusals ?? [])] });

/** The state after the steps from `place` on. `checkpoint` is the state at `place`, unless that is the initial one. */
const replayed = <T extends HostTypes>(
  parts: FollowedParts<T>,
  identity: Identity,
  replay: Replay,
  place: Place,
  checkpoint: Checkpoint | undefined,
  first = place,
): E.Either<StorageProblem, Recovered<T['state']>> => {
  const link = parts.monitor?.link;
  const founder = link && unstarted(link, 0);
  const recovered = (
    state: unknown,
    monitor: StoredMonitor | undefined,
    lastMs: number,
    version: number,
    position: WalPosition,
    wal?: ReplayedWal,
  ): E.Either<string, Recovered<T['state']>> =>
    E.map((now: T['state']) => ({ state: withoutTransfers(parts, now), lastMs, version, position, wal, monitor }))(
      ofNow(parts, replay, state),
    );
  const header = headerAt(parts, identity, place);
  if (E.isLeft(header)) return header;
  if (header.right === undefined)
    return checkpoint === undefined
      ? E.right({ state: undefined, lastMs: 0, version: undefined, position: noPosition, monitor: founder })
      : recovered(
          checkpoint.state,
          link && usable(link, checkpoint.monitor),
          checkpoint.nowMs,
          checkpoint.protocolVersion,
          noPosition,
        );
  const version = Math.max(header.right.protocolVersion ?? baseVersion, checkpoint?.protocolVersion ?? baseVersion);
  const initial = checkpoint?.state ?? replay.refinement.protocol.init(replay.constants, parts.me);
  const reader = new JournalReader<unknown>([journalAt(parts, place)], actionIn, parts.disk);
  try {
    const monitor =
      link &&
      new ReplayedMonitor(link, replay, {
        me: parts.me,
        state: initial,
        monitor: checkpoint === undefined ? founder : checkpoint.monitor,
        firstOf: place.file === 1 ? place.incarnation : undefined,
      });
    const last = inMode({ ignoresReloads: header.right.reloads !== true }, () =>
      runThrough(parts, replay, reader, initial, checkpoint?.nowMs ?? 0, (taken, step) =>
        monitor?.follow(taken, { start: place.incarnation, step }),
      ),
    );
    if (E.isLeft(last)) return last;
    const { state, lastMs } = last.right;
    const position = { start: place.incarnation, step: reader.steps };
    const next = allowsContinuedWal(parts, identity) ? continuationOf(parts, position) : E.right(undefined);
    if (E.isLeft(next)) return next;
    if (next.right !== undefined) {
      const restarted = replay.refinement.trace.transfers?.without(state) ?? state;
      const reached = { state: restarted, nowMs: lastMs, protocolVersion: version, monitor: monitor?.save() };
      return withRefusal(monitor?.refusal, replayed(parts, identity, replay, next.right, reached, first));
    }
    const wal = { first, last: journalPlace(reader.path) ?? place, header: header.right };
    const stray = parts.mayRun === true ? undefined : strayAfter(parts, wal.last);
    if (stray !== undefined) return missing(join(parts.directory, stateFile(stray)));
    const isNew = checkpoint === undefined && reader.steps === 0;
    return isNew
      ? E.right({ state: undefined, lastMs, version, position, monitor: founder })
      : withRefusal(monitor?.refusal, recovered(state, monitor?.save(), lastMs, version, position, wal));
  } finally {
    reader.close();
  }
};

/** How many fields of wrappers lie above a user's state. A state that lies deeper is copied once after a restart. */
const userStateDepthMax = 5;

const readCheckpoint = <T extends HostTypes>(
  { disk, definition, constants, me }: FollowedParts<T>,
  identity: Identity,
  replay: Replay,
  path: string,
): E.Either<StorageProblem, Checkpoint> => {
  const pool = definition.acceptsByteViews?.(constants) === true ? new BytePool() : undefined;
  const { protocol, trace } = replay.refinement;
  const initial = protocol.init(replay.constants, me);
  const read = readSnapshot(disk, path, pool?.take.bind(pool), trace.strip(initial));
  if (E.isLeft(read)) {
    const problem = reworded(read.left, (why) => `${path}: ${why}`);
    return E.left(read.left === damagedSnapshot ? damaged(problemText(problem)) : problem);
  }
  const head = read.right.head as MonitoredHead;
  const { nowMs, version = 1, protocolVersion = baseVersion } = head;
  const foreign = misplaced(path, head, identity);
  if (foreign !== undefined) return E.left(foreign);
  const { stateVersion = 1, varying } = definition;
  if (version !== stateVersion) return E.left(`${path} ${otherVersion(version, stateVersion)}`);
  const problem = versionProblem(definition, protocolVersion);
  if (problem !== undefined) return E.left(`${path} ${problem}`);
  // A checkpoint can be newer than its WAL only if the writing build declared no `rules` for the WAL's version. This
  // build declares some, and they cannot run on the newer state.
  if (protocolVersion > replay.version)
    return E.left(
      `${path} has protocol version ${protocolVersion}, but this build would replay its WAL under version ${replay.version}: restore versions.earlier[${replay.version}] to what was released`,
    );
  const stored = migrated(definition, constants, read.right.state, protocolVersion, replay.version);
  if (E.isLeft(stored)) return E.left(`${path} cannot be read: ${stored.left}`);
  if (pool === undefined && stored.right === read.right.state) noteLoaded(stored.right, userStateDepthMax);
  const strange = varying && strangeField(trace.strip(initial), stored.right, varying);
  const isOrigin = basename(path) === stateFile(firstPlace) && identity.terms.some(({ name }) => name === snapshotTerm);
  const monitor = head.monitor ?? (isOrigin ? toAdopt('restored') : undefined);
  if (strange === undefined)
    return E.right({ state: trace.restore(initial, stored.right), nowMs, protocolVersion, monitor });
  if (protocolVersion === replay.version)
    return E.left(
      `${path} has the same version as this build's state, but a different structure (${strange}): ${startThat}`,
    );
  return E.left(
    stored.right === read.right.state
      ? `${path} has a different structure from this build's state, and versions.earlier has no migration for it (${strange}): ${startThat}`
      : `${path} does not have the form of version ${replay.version} after its migration (field ${strange}): fix migrate in versions.earlier`,
  );
};

/** Why this build is too old for the data directory; `undefined` if it is not. */
export const pinProblem = <T extends HostTypes>(
  { definition, directory }: Pick<FollowedParts<T>, 'definition' | 'directory'>,
  identity: Identity,
): string | undefined => {
  const { pinned } = versionsIn(identity);
  const current = currentVersion(definition);
  return pinned <= current
    ? undefined
    : `the cluster of ${directory} has moved to version ${pinned} of the ${definition.name} protocol, and this build supports versions up to ${current}: use a newer build`;
};

/**
 * Recovers the latest state of a stopped or running node, in this build's format. `replay` holds the rules and
 * constants under which the WAL was written, since both may have changed.
 */
export const recoveredFrom = <T extends HostTypes>(
  parts: FollowedParts<T>,
  identity: Identity,
  replay: Replay,
): E.Either<StorageProblem, Recovered<T['state']>> =>
  reading(parts.directory, () => {
    const last = lastState(parts);
    const path = join(parts.directory, stateFile(last ?? firstPlace));
    // Releases up to 0.7.0 write no such file.
    const asWritten = parts.disk.exists(join(parts.directory, placeFile)) ? replayAsWritten : replayAsWrittenEarlier;
    if (last === undefined) {
      const wasRestored = identity.terms.some(({ name }) => name === snapshotTerm);
      const recovered = asWritten(() => replayed(parts, identity, replay, firstPlace, undefined));
      return wasRestored && E.isRight(recovered) ? missing(path) : recovered;
    }
    const checkpoint = readCheckpoint(parts, identity, replay, path);
    if (E.isLeft(checkpoint)) return checkpoint;
    return asWritten(() => replayed(parts, identity, replay, last, checkpoint.right));
  });
