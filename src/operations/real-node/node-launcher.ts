/**
 * Starts a node, and starts it again if it lacks a cluster-wide setting that only its peers know: the snapshots from
 * which the cluster was restored, or its initial administrators. The node cannot wait for these before its first start,
 * because the members may answer it only after `member add`, which needs a running node.
 */

import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { JournalWriteError } from '../../host/journal/index.js';
import { isNewAmong } from '../../node/rejoin-rules.js';
import { markJoining } from '../../node/storage/joining-mark.js';
import { replaceFirstFiles } from '../../node/storage/new-directory.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { osProblem, type Problem, thrownProblem } from '../../platform/problem.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import { OriginCopy } from '../backup/origin-copy.js';
import { restoreFromPeers } from '../backup/restore-from-peers.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';
import { type RealNode, startRealNode } from './real-node.js';
import type { WithMembers } from './rejoin-check.js';
import { reportedProblem, type ServeOptions } from './serve-options.js';

/** The dependencies of a `NodeLauncher`. */
export interface LauncherParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly shape: SystemShape & WithMembers;
  readonly config: ClusterConfig;
  readonly options: ServeOptions;
  readonly snapshots: SnapshotParts<T['state']> | undefined;
  /** Called with the node that replaces the previous one, which had taken no step. */
  readonly onRelaunched: (real: RealNode<T>) => void;
}

/** Owns the current node of a process. */
export class NodeLauncher<T extends HostTypes> {
  readonly #parts: LauncherParts<T>;
  #real: RealNode<T> | undefined;
  #relaunching: Promise<void> | undefined;
  #isClosed = false;

  constructor(parts: LauncherParts<T>) {
    this.#parts = parts;
  }

  /** Like `startRealNode`. */
  async launch(): Promise<E.Either<string, RealNode<T>>> {
    const { definition, shape, options } = this.#parts;
    const config = this.#real?.access.config ?? this.#parts.config;
    let joins = options.join === true || isNewAmong(config.nodes, options.me);
    const onAutoJoin = (): void => {
      joins = true;
      options.onAutoJoin?.();
    };
    const onExcluded: ServeOptions['onExcluded'] = (refusal, mayJoin) => {
      const refuse = (): void => options.onExcluded(refusal, mayJoin);
      if (!joins || refusal.reason !== 'DIFFERENT_TERMS' || this.#real === undefined) refuse();
      else this.#relaunching = this.#relaunch(this.#real, refuse);
    };
    const started = await startRealNode(
      definition,
      shape,
      config,
      { ...options, onExcluded, onAutoJoin },
      this.#real !== undefined,
      this.#parts.snapshots,
    );
    if (E.isRight(started)) this.#real = started.right;
    return started;
  }

  /** Frees the address and the data directory. May be called again. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#real?.close();
    await this.#relaunching;
  }

  async #relaunch(real: RealNode<T>, refuse: () => void): Promise<void> {
    const { options } = this.#parts;
    const { dataDir, autoJoin, onFolderFault = refuse } = options;
    const fail = (problem: Problem): void => onFolderFault(reportedProblem(options, problem));
    try {
      const correction = await this.#correctionOf(real);
      if (real.node.isStopped) return;
      if (correction === undefined) return refuse();
      if (E.isLeft(correction)) return fail(correction.left);
      real.node.halt();
      if (dataDir !== undefined && autoJoin === true) markJoining({ disk: systemDisk, directory: dataDir });
      if (dataDir !== undefined) correction.right(dataDir);
    } catch (error) {
      if (error instanceof JournalWriteError) return fail(thrownProblem(error));
      if (!isSystemError(error)) throw error;
      return fail(osProblem(error, `its data directory ${dataDir} cannot be written: ${refusalWords(error)}`));
    }
    await real.close();
    const started = await this.launch();
    if (this.#isClosed) await this.#real?.close();
    else if (E.isLeft(started)) fail(started.left);
    else this.#parts.onRelaunched(started.right);
  }

  /** The change of the data directory after which the cluster may accept the node; `undefined` if there is none. */
  async #correctionOf(real: RealNode<T>): Promise<E.Either<Problem, (directory: string) => void> | undefined> {
    const { definition, snapshots, options } = this.#parts;
    const { node, access, transport, addServer } = real;
    if (await access.findsOtherInitial()) return E.right((directory) => access.store(directory));
    if (snapshots === undefined || options.dataDir === undefined || node.isStopped) return undefined;
    const copy = new OriginCopy(transport);
    addServer('originCopy', copy);
    const files = await restoreFromPeers({
      definition,
      constants: node.judge.constants,
      snapshots,
      nodes: access.config.nodes,
      me: options.me,
      directory: options.dataDir,
      copy,
      onCopying: () => options.onCopyingOrigin?.(),
    });
    if (files === undefined || E.isLeft(files)) return files;
    return E.right((directory) => replaceFirstFiles(systemDisk, directory, files.right));
  }
}
