/** What a snapshot records about its node, besides the state. */
import { systemDisk } from '../../host/disk.js';
import type { JournalHeader } from '../../host/journal/index.js';
import type { MachineTime } from '../../host/real-time.js';
import { readClockAnchor } from '../../node/clock-file.js';
import type { Identity } from '../../node/storage/identity.js';
import { elapsedSinceLastStep } from '../../node/storage/node-clock.js';
import type { ClockAtSave, SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { formerNameSettings } from './former-names.js';
import { namedPlacementTerm, placementTerm } from './placements.js';
import type { SnapshotFacts } from './snapshot-file.js';
import { divergedTerm, shortWalTerm } from './snapshot-marks.js';

/** The metadata in a data directory. */
export interface DirectoryFacts {
  readonly identity: Identity;
  readonly header: JournalHeader;
  readonly formerNames: readonly string[];
  /** Describes the part of the WAL that is lost, if any. */
  readonly gap?: string | undefined;
  /** Whether the node has found that its state differs from the other replicas'. */
  readonly isDiverged?: boolean;
}

/** The clock of a node whose last step read `lastMs`, at the moment `machine`. Throws on I/O errors. */
export const clockAtSave = (
  directory: string,
  { life, clockSinceMs }: Identity,
  lastMs: number,
  mayLeap: boolean,
  machine: MachineTime,
): ClockAtSave => {
  const anchor = readClockAnchor(systemDisk, directory, life);
  return { lastMs, elapsedMs: elapsedSinceLastStep({ anchor, lastMs, createdAtMs: clockSinceMs, mayLeap }, machine) };
};

/** The header of a snapshot of `state`, without the protocol version. */
export const factsOf = <S>(
  { identity, header, formerNames, gap, isDiverged }: DirectoryFacts,
  { holds, portable }: SnapshotParts<S>,
  state: S,
): SnapshotFacts => {
  const { system, cluster, node, application, nodes, parameters, administrators } = header;
  const terms = [...identity.terms, ...formerNameSettings(formerNames)];
  if (portable?.placed !== undefined) terms.push(placementTerm, namedPlacementTerm);
  if (gap !== undefined) terms.push(shortWalTerm);
  if (isDiverged === true) terms.push(divergedTerm);
  return {
    system,
    cluster,
    node,
    application,
    nodes,
    parameters,
    ...(administrators && { administrators }),
    terms,
    birth: identity.birth?.id ?? 0,
    holds: holds(state),
    savedAt: new Date().toISOString(),
  };
};
