/** The functions of `node:fs` that only read, answered from a copy's inputs. */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildBytesMax } from '../build.js';
import type { Inputs } from './inputs.js';
import type { Outcome } from './recording.js';

interface Options {
  readonly encoding?: BufferEncoding | null;
  readonly withFileTypes?: boolean;
  readonly recursive?: boolean;
  readonly throwIfNoEntry?: boolean;
  readonly bigint?: boolean;
}

type Reader = (file: unknown, options?: Options | BufferEncoding | number) => unknown;

const absence = (path: string, syscall: string): Outcome => ({
  error: {
    errno: -2,
    code: 'ENOENT',
    syscall,
    path,
    message: `ENOENT: no such file or directory, ${syscall} '${path}'`,
  },
});

const optionsOf = (given: Parameters<Reader>[1]): Options =>
  typeof given === 'string' ? { encoding: given } : (Object(given) as Options);

const instanceOf = (prototype: object, fields: object): object =>
  Object.create(prototype, Object.getOwnPropertyDescriptors(fields));

class Readers {
  readonly #inputs: Inputs;

  constructor(inputs: Inputs) {
    this.#inputs = inputs;
  }

  readonly readFileSync: Reader = (file, options) => {
    const path = this.#pathOf(file);
    const read = (): string =>
      (fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0) > buildBytesMax
        ? this.#inputs.miss(`reads ${path}, which has more than ${buildBytesMax / 2 ** 20} MiB,`)
        : fs.readFileSync(path, 'base64');
    const { index } = this.#inputs;
    const text = index.contentOf(path) ?? index.textOf(path);
    const derived = (): Outcome | undefined =>
      this.#derived('open', path, text && Buffer.from(text).toString('base64'));
    const bytes = Buffer.from(this.#inputs.ofFile('open', path, read, derived) as string, 'base64');
    const { encoding } = optionsOf(options);
    return encoding ? bytes.toString(encoding) : bytes;
  };

  readonly existsSync: Reader = (file) => {
    if (!file || (typeof file !== 'string' && typeof file !== 'object')) return false;
    const path = this.#pathOf(file);
    const kind = this.#inputs.index.kindOf(path);
    const derived = (): Outcome | undefined => kind && { value: kind !== 'absent' };
    return this.#inputs.ofFile('exists', path, () => fs.existsSync(path), derived);
  };

  readonly accessSync: Reader = (file, mode) => {
    const path = this.#pathOf(file);
    const exists = !mode && ['file', 'directory'].includes(this.#inputs.index.kindOf(path) ?? '');
    const read = (): void => fs.accessSync(path, mode as number | undefined);
    this.#inputs.value(`access ${path} ${mode ?? 0}`, read, () => this.#derived('access', path, exists || undefined));
  };

  readonly realpathSync: Reader = (file) => this.#ask('realpath', file, (path) => fs.realpathSync(path));

  readonly readdirSync: Reader = (file, options) => {
    const { withFileTypes, recursive, encoding } = optionsOf(options);
    if (recursive || (encoding ?? 'utf8').replace('-', '') !== 'utf8')
      this.#inputs.miss('lists a directory with options');
    const path = this.#pathOf(file);
    const read = (): readonly string[] =>
      fs
        .readdirSync(path, { withFileTypes: true })
        .map((one) => one.name + (one.isFile() ? '' : one.isDirectory() ? '/' : '@'));
    const derived = (): Outcome | undefined => this.#derived('scandir', path, this.#inputs.index.listingOf(path));
    return (this.#inputs.ofFile('scandir', path, read, derived) as readonly string[]).map((entry) => {
      const name = entry.replace(/[/@]$/, '');
      if (!withFileTypes) return name;
      if (entry.endsWith('@')) this.#inputs.miss(`asks for the type of ${path}/${name}`);
      // The types are those of libuv.
      return Reflect.construct(fs.Dirent, [name, entry === name ? 1 : 2, String(file)]);
    });
  };

  readonly statSync: Reader = (file, options) => this.#stat('stat', file, optionsOf(options));

  readonly lstatSync: Reader = (file, options) => this.#stat('lstat', file, optionsOf(options));

  #stat(call: 'stat' | 'lstat', file: unknown, { throwIfNoEntry, bigint }: Options): object | undefined {
    if (bigint) this.#inputs.miss(`calls fs.${call} with bigint`);
    try {
      const fields = this.#ask(call, file, (path) => ({ ...fs[`${call}Sync`](path) })) as Record<string, number>;
      const dates = ['atime', 'mtime', 'ctime', 'birthtime'].map((name) => [
        name,
        new Date(Math.round(fields[`${name}Ms`] ?? 0)),
      ]);
      return instanceOf(fs.Stats.prototype, { ...fields, ...Object.fromEntries(dates) });
    } catch (error) {
      if (throwIfNoEntry === false && (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  #ask(call: string, file: unknown, read: (path: string) => unknown): unknown {
    const path = this.#pathOf(file);
    return this.#inputs.ofFile(
      call,
      path,
      () => read(path),
      () => this.#derived(call, path, undefined),
    );
  }

  #derived(call: string, path: string, value: unknown): Outcome | undefined {
    if (value !== undefined) return { value };
    return this.#inputs.index.kindOf(path) === 'absent' ? absence(path, call) : undefined;
  }

  #pathOf(file: unknown): string {
    if (typeof file === 'number') this.#inputs.miss(`reads the file descriptor ${file}`);
    const given = file instanceof URL ? fileURLToPath(file) : String(file);
    const path = resolve(this.#inputs.cwd, given);
    // Resolving would make a file's name of these, which the system does not.
    const isOdd = given === '' || (given.endsWith('/') && this.#inputs.index.kindOf(path) === 'file');
    return isOdd ? this.#inputs.miss(`reads the path "${given}"`) : path;
  }
}

/** By their names in `node:fs`. */
export const fileReaders = (inputs: Inputs): ReadonlyMap<string, Reader> =>
  new Map(Object.entries(new Readers(inputs)));
