/** The directory `.ironkeel/dev/NAME`: the data, logs and traces of one cluster. */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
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
    this.#assertOwn();
    for (const directory of this.#dataDirs) {
      const lock = new DirectoryLock();
      const outcome = lock.take(directory);
      lock.release();
      if (outcome === 'held') throw new UsageError(`A node is running on ${directory}. Stop it first.`);
    }
    for (const directory of this.#dataDirs) {
      // The mark stays, so that an interrupted reset can be repeated.
      for (const name of namesIn(directory).filter((one) => one !== ownMark))
        rmSync(join(directory, name), { recursive: true, force: true });
    }
    this.shape = undefined;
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
