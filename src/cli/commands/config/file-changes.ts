/** The changes of one command to a deployment's files. Either all are written or none. */
import { existsSync, lstatSync, readFileSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder, privateFileMode, refusalWords, syncFolder } from '../../../host/directories.js';
import { UsageError } from '../../../platform/outcome.js';
import { decodeText, encodeText } from '../../../platform/text/decode.js';
import { fileChunks } from '../../../platform/text/file.js';
import { fileKinds } from '../../../platform/text/limits.js';
import { createFile, replaceFile } from '../../../platform/text/replace-file.js';
import { TextError } from '../../../platform/text/text-error.js';

/** A secret file gets mode 600. */
export type Secrecy = 'public' | 'secret';

interface Change {
  /** `undefined` deletes the file. */
  readonly text: string | undefined;
  readonly secrecy: Secrecy;
  /** The bytes that the change is based on; `undefined` for a file that must not exist. */
  readonly before: Buffer | undefined;
}

/** Collects changes in memory, until `write`. Names are relative to `directory`. */
export class FileChanges {
  readonly directory: string;
  readonly #changes = new Map<string, Change>();
  readonly #read = new Map<string, Buffer>();

  constructor(directory: string) {
    this.directory = directory;
  }

  /** The files that `write` creates. */
  get created(): readonly string[] {
    return [...this.#changes].flatMap(([name, { before }]) => (before === undefined ? [name] : []));
  }

  /** The files that `write` creates or replaces. */
  get written(): readonly string[] {
    return [...this.#changes].flatMap(([name, { text }]) => (text === undefined ? [] : [name]));
  }

  has(name: string): boolean {
    const change = this.#changes.get(name);
    return change === undefined ? existsSync(this.#pathOf(name)) : change.text !== undefined;
  }

  /** The text with the changes so far. Throws a `UsageError` if the file cannot be read. */
  textOf(name: string): string {
    return this.#changes.get(name)?.text ?? this.#reading(name, () => decodeText(this.#bytesOf(name)).text);
  }

  /** Adds a file that must not exist yet. */
  add(name: string, text: string, secrecy: Secrecy): void {
    // Some file systems ignore case.
    if (this.written.some((other) => other.toLowerCase() === name.toLowerCase()))
      throw new UsageError(`Two files would be named ${name}. Give the node another ID.`);
    // The name is free again if its file has been moved.
    this.#changes.set(name, { text, secrecy, before: this.#changes.get(name)?.before });
  }

  /** Adds a file, or replaces its text. An existing file keeps its mode, its encoding and its line endings. */
  replace(name: string, text: string, secrecy: Secrecy): void {
    const earlier = this.#changes.get(name);
    if (earlier !== undefined) this.#changes.set(name, { ...earlier, text });
    else if (!this.has(name)) this.add(name, text, secrecy);
    else if (this.textOf(name) !== text) this.#changes.set(name, { text, secrecy, before: this.#bytesOf(name) });
  }

  /** Gives an existing file a name that must not exist yet. */
  move(from: string, to: string, secrecy: Secrecy): void {
    this.add(to, this.textOf(from), secrecy);
    this.remove(from);
  }

  /** Deletes an existing file. */
  remove(name: string): void {
    this.#changes.set(name, { text: undefined, secrecy: 'secret', before: this.#bytesOf(name) });
  }

  /** Applies the changes. If one fails, it takes back the others and throws a `UsageError`. */
  write(): void {
    const undo: (() => void)[] = [];
    // After a crash, the configuration must not list a key that was not written, and a moved file must exist.
    const rank = ([name, { text, before }]: readonly [string, Change]): number =>
      name.endsWith('.gitignore') ? 0 : 1 + Number(before !== undefined) + Number(text === undefined);
    try {
      this.#assertUntouched();
      for (const [name, change] of [...this.#changes].sort((a, b) => rank(a) - rank(b)))
        this.#apply(name, change, undo);
    } catch (error) {
      for (const step of undo.reverse()) step();
      if (error instanceof UsageError) throw error;
      throw new UsageError(`Nothing was written to ${this.directory}: ${refusalWords(error)}.`);
    }
  }

  #assertUntouched(): void {
    const taken = this.created
      .map((name) => this.#pathOf(name))
      .filter((path) => lstatSync(path, { throwIfNoEntry: false }));
    if (taken.length > 0)
      throw new UsageError(
        `Nothing was written, because ${taken.join(', ')} would be overwritten. Use another directory, or move the old files.`,
      );
    for (const [name, { before }] of this.#changes)
      if (before !== undefined && !before.equals(readFileSync(this.#pathOf(name))))
        throw new UsageError(`Nothing was written, because another program changed ${this.#pathOf(name)}. Try again.`);
  }

  #apply(name: string, { text, secrecy, before }: Change, undo: (() => void)[]): void {
    const path = this.#pathOf(name);
    if (text === undefined) {
      const { mode } = statSync(path);
      rmSync(path);
      undo.push(() => createFile(path, before ?? '', mode));
    } else if (before === undefined) {
      this.#makeDirectory(dirname(path), undo);
      createFile(path, text, secrecy === 'secret' ? privateFileMode : 0o644);
      undo.push(() => rmSync(path));
    } else {
      const { style } = decodeText(before);
      // Git cannot read UTF-16.
      replaceFile(path, encodeText(text, name.endsWith('.gitignore') ? { ...style, encoding: 'utf-8' } : style));
      undo.push(() => replaceFile(path, before));
    }
    syncFolder(dirname(path));
  }

  #makeDirectory(path: string, undo: (() => void)[]): void {
    if (existsSync(path)) return;
    this.#makeDirectory(dirname(path), undo);
    makeFolder(path, syncFolder, 0o777);
    undo.push(() => rmdirSync(path));
  }

  #pathOf(name: string): string {
    return join(this.directory, name);
  }

  #bytesOf(name: string): Buffer {
    const read = (): Buffer => Buffer.concat([...fileChunks(this.#pathOf(name), fileKinds.configuration)]);
    const bytes = this.#read.get(name) ?? this.#reading(name, read);
    this.#read.set(name, bytes);
    return bytes;
  }

  #reading<A>(name: string, read: () => A): A {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      throw new UsageError(`${error.in(this.#pathOf(name))}.`);
    }
  }
}
