/**
 * One attempt to save a cluster's nodes into a draft directory. Replicas first send only their logs. The most advanced
 * one of each group then sends its files, which therefore include every entry that the logs count as executed.
 */
import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemDisk } from '../../host/disk.js';
import type { MachineTime } from '../../host/real-time.js';
import { writeVerifiable } from '../../node/storage/state-file.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ReportSocket } from '../admin/reports/report-client.js';
import type { ClusterConfig } from '../config/cluster-file.js';
import { handlePendingSignals } from './draft-directory.js';
import { type CopyKind, logFile } from './frozen-files.js';
import { type CopyFailure, NodeCopy } from './node-copy.js';
import { covers, executedBy, type ReplicaPaths } from './one-copy.js';
import type { CopiedFrom, Saved } from './saved-node.js';
import { headWith, readSnapshotFile, type SnapshotFile, withState } from './snapshot-file.js';

type Member = ClusterConfig['nodes'][number];

/** The dependencies of a `BackupAttempt`. */
export interface AttemptParts {
  readonly socket: Pick<ReportSocket, 'sendAside' | 'onAside'>;
  readonly draft: string;
  readonly timeoutMs: number;
  /** Whether the nodes freeze their files one after another. */
  readonly inTurn: boolean;
  /** Set if the nodes have frozen their files already: the tokens of that cut. */
  readonly cut?: ReadonlyMap<EndPoint, number> | undefined;
  readonly replicas: ReplicaPaths | undefined;
  /** Replays a copied data directory into a snapshot. `Left` is an error message. */
  readonly save: (
    directory: string,
    path: string,
    copied: Omit<CopiedFrom, 'application'>,
  ) => Promise<E.Either<string, Saved>>;
}

/** Call `run` once. It throws the errors of the local disk. */
export class BackupAttempt {
  readonly skipped: (CopyFailure & { readonly node: string })[] = [];
  readonly #parts: AttemptParts;
  readonly #files = new Map<Member, SnapshotFile>();
  /** The logs for which no saved snapshot has the data yet. */
  readonly #logs = new Map<Member, SnapshotFile>();

  constructor(parts: AttemptParts) {
    this.#parts = parts;
  }

  /** The snapshots, in the order of `nodes`. */
  async run(nodes: readonly Member[]): Promise<readonly SnapshotFile[]> {
    const isAlone = (node: Member): boolean =>
      this.#parts.replicas === undefined || nodes.every((other) => other === node || other.group !== node.group);
    await this.#fetch(
      nodes.filter((node) => !isAlone(node)),
      'openLog',
    );
    // If a replica fails to send its data, the next round asks another one.
    for (
      let due = nodes.filter((node) => isAlone(node) || this.#isAhead(node));
      due.length > 0;
      due = nodes.filter((node) => this.#isAhead(node))
    ) {
      for (const node of due) this.#logs.delete(node);
      await this.#fetch(due, 'open');
    }
    return nodes.flatMap((node) => this.#files.get(node) ?? []);
  }

  #isAhead(node: Member): boolean {
    const { replicas } = this.#parts;
    const group = [...this.#logs].filter(([other]) => other.group === node.group);
    return group.sort(([, a], [, b]) => executedBy(b, replicas) - executedBy(a, replicas))[0]?.[0] === node;
  }

  async #fetch(nodes: readonly Member[], kind: CopyKind): Promise<void> {
    for (const { node, directory, copied } of await this.#download(nodes, kind)) {
      await handlePendingSignals();
      if (E.isLeft(copied)) this.skipped.push({ node: node.id, ...copied.left });
      else {
        const isLog = existsSync(join(directory, logFile));
        // Nodes that send all files in place of their logs may be many, so their states must not stay in memory.
        const read = isLog
          ? this.#readLog(directory)
          : await this.#replay(node, directory, copied.right, kind === 'open');
        if (E.isRight(read)) (isLog ? this.#logs : this.#files).set(node, read.right);
        else this.skipped.push({ node: node.id, why: read.left.replaceAll(directory, 'its data directory') });
      }
      rmSync(directory, { recursive: true, force: true });
    }
    for (const [node, log] of this.#logs) this.#storeIfCovered(node, log);
  }

  async #download(nodes: readonly Member[], kind: CopyKind) {
    const { socket, draft, timeoutMs, inTurn, cut } = this.#parts;
    const copies = new Map(
      nodes.map(({ address }) => [address, new NodeCopy((bytes) => socket.sendAside(address, bytes), timeoutMs, kind)]),
    );
    socket.onAside((source, bytes) => copies.get(source)?.receive(bytes));
    let previous: Promise<CopyFailure | undefined> = Promise.resolve(undefined);
    const running = nodes.map(async (node) => {
      const copy = copies.get(node.address) as NodeCopy;
      const directory = join(draft, `${node.id}.copy`);
      const open = (): Promise<CopyFailure | undefined> => copy.open(cut?.get(node.address));
      previous = inTurn ? previous.then(open) : open();
      const failure = await previous;
      const copied =
        failure === undefined ? await copy.download(directory).finally(() => copy.close()) : E.left(failure);
      return { node, directory, copied };
    });
    // If the local disk fails for one copy, the others must end before their directory is removed.
    await Promise.allSettled(running);
    return Promise.all(running);
  }

  #readLog(directory: string): E.Either<string, SnapshotFile> {
    return E.map((log: SnapshotFile) => withState(log, log.state))(readSnapshotFile(join(directory, logFile)));
  }

  async #replay(
    node: Member,
    directory: string,
    machine: MachineTime,
    keepsState: boolean,
  ): Promise<E.Either<string, SnapshotFile>> {
    let state: unknown;
    const onStored = (stored: unknown): void => {
      if (keepsState) state = stored;
    };
    const saved = await this.#parts.save(directory, this.#pathOf(node), { machine, onStored });
    const read = E.isLeft(saved) ? saved : readSnapshotFile(this.#pathOf(node));
    return E.isRight(read) && keepsState ? E.right(withState(read.right, state)) : read;
  }

  #storeIfCovered(node: Member, log: SnapshotFile): void {
    const holder = [...this.#files.values()].find((file) => covers(file, log, this.#parts.replicas));
    if (holder === undefined) return;
    const dataIn = { file: basename(holder.path), digest: holder.digest };
    const head = headWith({ ...log.facts, dataIn });
    writeVerifiable(systemDisk, this.#pathOf(node), head, log.state, { isNew: true });
    const read = readSnapshotFile(this.#pathOf(node));
    if (E.isRight(read)) this.#files.set(node, read.right);
    else this.skipped.push({ node: node.id, why: read.left });
    this.#logs.delete(node);
  }

  #pathOf({ id }: Member): string {
    return join(this.#parts.draft, `${id}.snapshot`);
  }
}
