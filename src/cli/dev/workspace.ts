/** The directory `.ironkeel/dev/NAME`: the data, logs and traces of one cluster. */

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { lastGoodNote } from '../../cluster/registry/last-good-config.js';
import { directoryProblem } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import { DirectoryLock } from '../../node/storage/directory-lock.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { UsageError } from '../../platform/outcome.js';
import { problemText } from '../../platform/problem.js';
import { E } from '../../spec/prelude.js';
import { type DataShape, dataShapeCodec } from './data-shape.js';

/** Marks a data directory that `ironkeel dev` created. A node ignores a file with this ending. */
const ownMark = 'made by dev.init';

/** Longer than the nodes of a killed command can last. */
export const killedNodesMsMax = 10_000;
const lockPollMs = 50;

const namesIn = (directory: string): readonly string[] => (existsSync(directory) ? readdirSync(directory) : []);

export class Workspace {
  readonly directory: string;
  /** Whether the last command was killed, so that its nodes may still be stopping. */
  readonly wasKilled: boolean;
  readonly #lock = new DirectoryLock();
  #note: string | undefined;

  /** Locks the directory. Throws a `UsageError`. */
  constructor(name: string) {
    this.directory = resolve('.ironkeel', 'dev', name);
    const problem = directoryProblem(this.directory);
    if (problem !== undefined)
      throw new UsageError(`Cannot keep the data in ${this.directory}: ${problemText(problem)}.`);
    if (this.#lock.take(this.directory) === 'held')
      throw new UsageError(`Another ironkeel dev is already running on ${this.directory}. Stop it first.`);
    const foreign = E.tryCatch(
      () => this.#assertOwn(),
      (error) => error,
    );
    if (E.isLeft(foreign)) {
      this.#lock.release();
      throw foreign.left;
    }
    this.wasKilled = existsSync(this.#file('running'));
    writeFileSync(this.#file('running'), '');
    rmSync(this.#file('logs'), { recursive: true, force: true });
    for (const part of ['logs', 'traces']) mkdirSync(this.#file(part), { recursive: true, mode: 0o700 });
  }

  /** For clients, if the project has no configuration with the nodes' addresses. */
  get configFile(): string {
    return this.#file('cluster.yaml');
  }

  get traceDir(): string {
    return this.#file('traces');
  }

  get hasData(): boolean {
    return this.#dataDirs.some((directory) => hasIdentity(systemDisk, directory));
  }

  /** The shape of the code that last ran on the data, if that is known. */
  get shape(): DataShape | undefined {
    const read = E.tryCatch((): unknown => JSON.parse(readFileSync(this.#file('shape.json'), 'utf8')), String);
    return E.isRight(read) && dataShapeCodec.is(read.right) ? read.right : undefined;
  }

  set shape(shape: DataShape | undefined) {
    writeFileSync(this.#file('shape.json'), JSON.stringify(shape ?? null));
  }

  logFile(id: string): string {
    return this.#file('logs', `${id}.log`);
  }

  dataDir(id: string): string {
    return this.#file('data', id);
  }

  /** Creates and marks the data directory of a node. Throws a `UsageError` if another command has made it. */
  claim(id: string): void {
    this.#assertOwn();
    mkdirSync(this.dataDir(id), { recursive: true, mode: 0o700 });
    writeFileSync(join(this.dataDir(id), ownMark), '');
  }

  /** Deletes the data. Throws a `UsageError`, and deletes nothing, if another command has made or uses any of it. */
  reset(): void {
    this.#assertUnused();
    for (const directory of this.#dataDirs) {
      // The mark stays, so that an interrupted reset can be repeated.
      for (const name of namesIn(directory).filter((one) => one !== ownMark))
        rmSync(join(directory, name), { recursive: true, force: true });
    }
    this.shape = undefined;
  }

  /**
   * Like `reset`, but `restoreEarlier` brings the data back until `dropEarlier` is called. Each of the three moves
   * whole directories, so a command that is killed at any point leaves the old data or the new, and no mixture.
   */
  setAside(): void {
    this.#assertUnused();
    mkdirSync(this.#file('data'), { recursive: true, mode: 0o700 });
    renameSync(this.#file('data'), this.#file('earlier'));
  }

  /** Returns whether any data was set aside. */
  restoreEarlier(): boolean {
    if (!existsSync(this.#file('earlier'))) return false;
    this.#assertUnused();
    this.#discard('data');
    renameSync(this.#file('earlier'), this.#file('data'));
    return true;
  }

  dropEarlier(): void {
    this.#discard('earlier');
  }

  /** Undoes the reset during which the last command was killed, once its nodes have stopped. Returns whether it did. */
  async undoUnfinishedReset(): Promise<boolean> {
    const untilMs = performance.now() + killedNodesMsMax;
    while (existsSync(this.#file('earlier')) && this.#heldDir !== undefined && performance.now() < untilMs)
      await sleep(lockPollMs);
    return this.restoreEarlier() && this.hasData;
  }

  #discard(name: string): void {
    const deleted = this.#file('deleted');
    rmSync(deleted, { recursive: true, force: true });
    if (existsSync(this.#file(name))) renameSync(this.#file(name), deleted);
    rmSync(deleted, { recursive: true, force: true });
  }

  get #heldDir(): string | undefined {
    return this.#dataDirs.find((directory) => {
      const lock = new DirectoryLock();
      const outcome = lock.take(directory);
      lock.release();
      return outcome === 'held';
    });
  }

  #assertUnused(): void {
    this.#assertOwn();
    const held = this.#heldDir;
    if (held !== undefined) throw new UsageError(`A node is running on ${held}. Stop it first.`);
  }

  /** Lets the clients of `config` load `lastGood` instead. They only fail as usual if that cannot be noted. */
  sendClients(config: string, lastGood: string): void {
    const note = lastGoodNote(config);
    E.tryCatch(() => {
      mkdirSync(dirname(note), { recursive: true });
      writeFileSync(note, lastGood);
      this.#note = note;
    }, String);
  }

  /** Also removes the note of an earlier command. After a power failure, the build that it names may still exist. */
  releaseClients(config: string): void {
    E.tryCatch(() => rmSync(lastGoodNote(config), { force: true }), String);
  }

  close(): void {
    if (this.#note !== undefined) rmSync(this.#note, { force: true });
    rmSync(this.#file('running'), { force: true });
    this.#lock.release();
  }

  get #dataDirs(): readonly string[] {
    const entries = existsSync(this.#file('data')) ? readdirSync(this.#file('data'), { withFileTypes: true }) : [];
    return entries.filter((entry) => !entry.isFile()).map(({ name }) => this.dataDir(name));
  }

  #assertOwn(): void {
    const isServed = (directory: string): boolean => hasIdentity(systemDisk, directory);
    const isUnmarked = (names: readonly string[]): boolean => names.length > 0 && !names.includes(ownMark);
    const foreign =
      [this.directory, this.#file('data'), this.#file('logs')].find(isServed) ??
      this.#dataDirs.find((directory) => isUnmarked(namesIn(directory)));
    if (foreign !== undefined)
      throw new UsageError(
        `${foreign} was not created by ironkeel dev, which never opens or resets the data of ironkeel serve. Move that directory away.`,
      );
  }

  #file(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }
}
