/**
 * Backs up a running cluster over the network. This process replays the nodes' files into
 * snapshots, and tries a restore before it calls the backup complete (docs/backup.md).
 */

import { existsSync, renameSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { openClientSocket } from '../../client/session-port.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import { E } from '../../spec/prelude.js';
import type { ReportSocket } from '../admin/reports/report-client.js';
import { type ClusterConfig, clientSocketFor } from '../config/cluster-file.js';
import { type AttemptParts, BackupAttempt } from './backup-attempt.js';
import { writeManifest } from './backup-directory.js';
import { reportSaved } from './backup-notice.js';
import { ClusterCut } from './cluster-cut.js';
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
  /** The IDs of former members. They stay in the configuration, and each backup would wait for them in vain. */
  readonly removed?: readonly string[];
  /** Saves a sharded cluster without pausing it, and so not as one point in time. */
  readonly acceptsSkew?: boolean | undefined;
}

/** A backup that can be restored, with what that restore would report. */
export interface Backup extends RestoreReport {
  readonly saved: readonly (Saved & { readonly file: string })[];
  readonly skipped: readonly (CopyFailure & { readonly node: string })[];
}

/** The system-specific steps of a backup. `Left` is an error message. */
export interface BackupSteps extends Pick<AttemptParts, 'save' | 'replicas'> {
  /** Whether several owners take writes independently, so that their snapshots must be of one moment. */
  readonly isSharded: boolean;
  tryRestore(snapshots: readonly SnapshotFile[]): Promise<E.Either<string, RestoreReport>>;
}

/**
 * The order in which the nodes freeze their files in each attempt without a cut. A moving range is in no snapshot only
 * if its recipient froze before its sender, so one of the two sequential orders has it.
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

/** Saves the nodes as of one cut. `Left` says why there is none. */
const saveCut = async (
  parts: AttemptParts,
  nodes: ClusterConfig['nodes'],
): Promise<E.Either<string, Pick<BackupAttempt, 'skipped'> & { readonly files: readonly SnapshotFile[] }>> => {
  const cut = new ClusterCut(parts.socket, parts.timeoutMs);
  try {
    const addresses = nodes.map(({ address }) => address);
    const made = await cut.make(addresses, parts.replicas !== undefined);
    if (E.isLeft(made)) return made;
    const attempt = new BackupAttempt({ ...parts, inTurn: false, cut: cut.tokens });
    const files = await attempt.run(nodes.filter(({ address }) => cut.tokens.has(address)));
    const absent = nodes.flatMap(({ id, address }) => {
      const failure = cut.failures.get(address);
      return failure === undefined ? [] : [{ node: id, ...failure }];
    });
    return E.right({ files, skipped: [...absent, ...attempt.skipped] });
  } finally {
    cut.close();
  }
};

const saveEach: typeof saveCut = async (parts, nodes) => {
  const attempt = new BackupAttempt(parts);
  return E.right({ files: await attempt.run(nodes), skipped: attempt.skipped });
};

const backUpOver = async (
  socket: ReportSocket,
  { config, path, timeoutMs, removed = [], acceptsSkew }: BackupRequest,
  steps: BackupSteps,
): Promise<E.Either<CopyFailure, Backup>> => {
  const skipped: Backup['skipped'][number][] = [];
  const save = steps.isSharded && acceptsSkew !== true ? saveCut : saveEach;
  let refusal: string | undefined;
  for (const [i, order] of attempts.entries()) {
    const nodes = config.nodes.filter(({ id }) => !removed.includes(id) && skipped.every(({ node }) => node !== id));
    const outcome = await withDraft(path, async (draft): Promise<Backup | 'retry' | 'failed'> => {
      const ordered = order === 'backward' ? nodes.toReversed() : nodes;
      const attempt = await save({ ...steps, socket, draft, timeoutMs, inTurn: order !== 'together' }, ordered);
      if (E.isLeft(attempt)) {
        refusal = attempt.left;
        return 'failed';
      }
      const { files } = attempt.right;
      skipped.push(...attempt.right.skipped);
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
    const made = await backUpOver(socket.right, request, steps);
    if (E.isRight(made) && made.right.lacks === undefined) {
      const saved = config.nodes.filter(({ id }) => made.right.saved.some(({ facts }) => facts.node === id));
      await reportSaved(
        socket.right,
        saved.map(({ address }) => address),
      );
    }
    return made;
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return E.left({ why: `${path} cannot be written: ${refusalWords(error)}` });
  } finally {
    await socket.right.close();
  }
};
