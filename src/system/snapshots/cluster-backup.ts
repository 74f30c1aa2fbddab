/**
 * Backs up a running cluster over the network. The nodes only send their files. This process replays them into
 * snapshots, and tries a restore before it calls the backup complete (docs/guides/backup-and-restore.md).
 */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { bootstrapCodec } from '../../bootstrap/messages.js';
import { openClientSocket } from '../../client/session-port.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import type { MachineTime } from '../../host/real-time.js';
import { E } from '../../spec/prelude.js';
import { type ClusterConfig, clientSocketFor } from '../cluster-file/cluster-file.js';
import type { ReportSocket } from '../monitoring/report-client.js';
import { writeManifest } from './backup-directory.js';
import { handlePendingSignals, withDraft } from './draft-directory.js';
import type { RestoreReport } from './new-node.js';
import { type CopyFailure, NodeCopy } from './node-copy.js';
import type { Saved } from './saved-node.js';
import { readSnapshotFile, type SnapshotFile } from './snapshot-file.js';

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
export interface BackupSteps {
  save(directory: string, path: string, machine: MachineTime): Promise<E.Either<string, Saved>>;
  tryRestore(snapshots: readonly SnapshotFile[]): Promise<E.Either<string, RestoreReport>>;
}

/**
 * The order in which the nodes freeze their files in each attempt. A moving range is in no snapshot only if its
 * recipient froze before its sender, so one of the two sequential orders has it.
 */
const attempts = ['together', 'forward', 'backward', 'together'] as const;

type Nodes = ClusterConfig['nodes'];

const copyNodes = async (socket: ReportSocket, nodes: Nodes, inTurn: boolean, draft: string, timeoutMs: number) => {
  const copies = new Map(
    nodes.map(({ address }) => [address, new NodeCopy((bytes) => socket.sendAside(address, bytes), timeoutMs)]),
  );
  socket.onAside((source, bytes) => copies.get(source)?.receive(bytes));
  let previous: Promise<CopyFailure | undefined> = Promise.resolve(undefined);
  const running = nodes.map(async ({ id, address }) => {
    const copy = copies.get(address) as NodeCopy;
    const directory = join(draft, `${id}.copy`);
    previous = inTurn ? previous.then(() => copy.open()) : copy.open();
    const failure = await previous;
    const copied = failure === undefined ? await copy.download(directory).finally(() => copy.close()) : E.left(failure);
    return { id, directory, copied };
  });
  // If the local disk fails for one copy, the others must end before their directory is removed.
  await Promise.allSettled(running);
  return Promise.all(running);
};

const saveCopies = async (copies: Awaited<ReturnType<typeof copyNodes>>, steps: BackupSteps, path: string) => {
  const files: SnapshotFile[] = [];
  const saved: Backup['saved'][number][] = [];
  const skipped: Backup['skipped'][number][] = [];
  for (const { id: node, directory, copied } of copies) {
    await handlePendingSignals();
    const file = join(dirname(directory), `${node}.snapshot`);
    const made = E.isLeft(copied) ? E.left(copied.left.why) : await steps.save(directory, file, copied.right);
    rmSync(directory, { recursive: true, force: true });
    const read = E.isLeft(made) ? made : readSnapshotFile(file);
    if (E.isLeft(read))
      skipped.push({
        node,
        ...(E.isLeft(copied) && copied.left),
        why: read.left.replaceAll(directory, 'its data directory'),
      });
    else if (E.isRight(made)) {
      files.push(read.right);
      saved.push({ ...made.right, file: join(path, basename(file)) });
    }
  }
  return { files, saved, skipped };
};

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
      const made = await saveCopies(
        await copyNodes(socket, ordered, order !== 'together', draft, timeoutMs),
        steps,
        path,
      );
      skipped.push(...made.skipped);
      if (made.files.length === 0) return 'failed';
      const report = await steps.tryRestore(made.files);
      if (E.isLeft(report)) {
        refusal = report.left;
        return 'retry';
      }
      // With every node saved, only a move or a membership change in progress leaves a doubt.
      if (report.right.lacks !== undefined && skipped.length === 0 && i < attempts.length - 1) return 'retry';
      writeManifest(draft, made.files);
      systemDisk.syncFolder(draft);
      await handlePendingSignals();
      renameSync(draft, path);
      systemDisk.syncFolder(dirname(draft));
      return { ...report.right, saved: made.saved, skipped };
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
