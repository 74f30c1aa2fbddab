/**
 * Backs up a running cluster over the network. This process replays the nodes' files into
 * snapshots, and tries a restore before it calls the backup complete (docs/guides/backup-and-restore.md).
 */
import { existsSync, renameSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { bootstrapCodec } from '../../bootstrap/messages.js';
import { openClientSocket } from '../../client/session-port.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import type { ReportSocket } from '../admin/reports/report-client.js';
import { type ClusterConfig, clientSocketFor } from '../config/cluster-file.js';
import { type AttemptParts, BackupAttempt } from './backup-attempt.js';
import { writeManifest } from './backup-directory.js';
import { handlePendingSignals, withDraft } from './draft-directory.js';
import type { RestoreReport } from './new-node.js';
import type { CopyFailure } from './node-copy.js';
import type { Saved } from './saved-node.js';
import type { SnapshotFile } from './snapshot-file.js';

/** What to back up, and where. */
export interface BackupRequest {
  readonly config: ClusterConfig;
  /** The directory to create. */
  readonly path: string;
  /** How long a node may be silent. */
  readonly timeoutMs: number;
  /** The hosts or groups that the backup may do without. */
  readonly lost: readonly string[];
}

/** A backup that can be restored, with what that restore would report. */
export interface Backup extends RestoreReport {
  readonly saved: readonly (Saved & { readonly file: string })[];
  readonly skipped: readonly (CopyFailure & { readonly node: string })[];
}

/** The system-specific steps of a backup. `Left` is an error message. */
export interface BackupSteps extends Pick<AttemptParts, 'save' | 'replicas'> {
  tryRestore(snapshots: readonly SnapshotFile[]): Promise<E.Either<string, RestoreReport>>;
}

/**
 * The order in which the nodes freeze their files in each attempt. A moving range is in no snapshot only if its
 * recipient froze before its sender, so one of the two sequential orders has it.
 */
const attempts = ['together', 'forward', 'backward', 'together'] as const;

const failureOf = (skipped: Backup['skipped'], why?: string): CopyFailure => {
  const reasons = [...new Set(skipped.map((one) => one.why))].map((reason) => {
    const nodes = skipped.filter((one) => one.why === reason).map(({ node }) => node);
    return `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}: ${reason}`;
  });
  const isSilent = skipped.length > 0 && skipped.every((one) => one.isSilent);
  return { why: [...reasons, ...(why === undefined ? [] : [why])].join('; '), isSilent };
};

const backUpOver = async (
  socket: ReportSocket,
  { config, path, timeoutMs }: BackupRequest,
  steps: BackupSteps,
): Promise<E.Either<CopyFailure, Backup>> => {
  const skipped: Backup['skipped'][number][] = [];
  let refusal: string | undefined;
  for (const [i, order] of attempts.entries()) {
    const nodes = config.nodes.filter(({ id }) => skipped.every(({ node }) => node !== id));
    const outcome = await withDraft(path, async (draft): Promise<Backup | 'retry' | 'failed'> => {
      const ordered = order === 'backward' ? nodes.toReversed() : nodes;
      const attempt = new BackupAttempt({ ...steps, socket, draft, timeoutMs, inTurn: order !== 'together' });
      const files = await attempt.run(ordered);
      skipped.push(...attempt.skipped);
      if (files.length === 0) return 'failed';
      const report = await steps.tryRestore(files);
      if (E.isLeft(report)) {
        refusal = report.left;
        return 'retry';
      }
      // With every node saved, only a move or a membership change in progress leaves a doubt.
      if (report.right.lacks !== undefined && skipped.length === 0 && i < attempts.length - 1) return 'retry';
      const saved = files.map((file) => ({
        facts: file.facts,
        bytes: statSync(file.path).size,
        file: join(path, basename(file.path)),
      }));
      writeManifest(draft, files);
      systemDisk.syncFolder(draft);
      await handlePendingSignals();
      renameSync(draft, path);
      systemDisk.syncFolder(dirname(draft));
      return { ...report.right, saved, skipped };
    });
    if (outcome === 'failed') break;
    if (outcome !== 'retry') return E.right(outcome);
  }
  return E.left(failureOf(skipped, refusal));
};

/** Saves every node that answers. The directory appears only once the backup is whole. */
export const backUp = async (request: BackupRequest, steps: BackupSteps): Promise<E.Either<CopyFailure, Backup>> => {
  const { config, path } = request;
  if (existsSync(path)) return E.left({ why: `${path} already exists. Choose a new name` });
  const socket = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, clientSocketFor(config));
  if (E.isLeft(socket)) return E.left({ why: socket.left });
  try {
    return await backUpOver(socket.right, request, steps);
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return E.left({ why: `${path} cannot be written: ${refusalWords(error)}` });
  } finally {
    await socket.right.close();
  }
};
