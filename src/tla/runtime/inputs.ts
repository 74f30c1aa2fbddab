/** The files and environment variables that a spec may read, and the lines from which its data came. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, extname, isAbsolute, join, resolve, sep } from 'node:path';
import { dataExtensions } from '../../platform/text/limits.js';
import type { Atoms } from '../values/atoms.js';
import { asSequence } from '../values/expect.js';
import { apply } from '../values/functions.js';
import { FunctionValue, reserveValue, type Value, ValueError } from '../values/value.js';
import { type DataFormat, readData } from './data-files.js';

/** What the user lets a spec read, besides the data files under its own directory. */
export interface InputOptions {
  /** The contents of `IOEnv`. A file that one of the values names may be read. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Files that may be read, and directories whose data files may be. */
  readonly data?: readonly string[] | undefined;
  /** Receives each warning that arises during the search, once. */
  readonly warn?: ((line: string) => void) | undefined;
}

/** An element of a log, which is the sequence in a file, or one that the spec has derived from it. */
export interface LogPosition {
  readonly log: FunctionValue;
  readonly index: number;
}

/** The path without symbolic links. Its last parts need not exist. */
const realPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));

const isSameFile = (a: string, b: string): boolean => realPath(resolve(a)) === realPath(resolve(b));

/** Whether `path` is `root`, or lies under it. */
const covers = (root: string, path: string): boolean =>
  join(realPath(resolve(path)), sep).startsWith(join(realPath(resolve(root)), sep));

export class Inputs {
  readonly env: Readonly<Record<string, string>>;
  /** The furthest element of a log that `apply` has read since this was reset. */
  furthest: LogPosition | undefined;
  readonly #atoms: Atoms;
  readonly #data: readonly string[];
  readonly #directory: string | undefined;
  readonly #warn: InputOptions['warn'];
  readonly #paths = new Set<string>();
  readonly #contents = new Map<string, Value>();
  /** `path:line` for the elements of each file. */
  readonly #logs = new Map<Value, readonly string[]>();
  /**
   * The same for each entry and its compound fields, which stay the same objects when a spec filters or sorts its log.
   */
  readonly #entries = new Map<Value, string>();

  constructor(atoms: Atoms, { env = {}, data = [], warn }: InputOptions, directory: string | undefined) {
    this.env = env;
    this.#atoms = atoms;
    this.#data = data;
    this.#directory = directory;
    this.#warn = warn;
  }

  /** The contents of a file, which is read only once. Throws a `ValueError`. */
  read(name: string, format: DataFormat): Value {
    const key = `${format} ${name}`;
    const known = this.#contents.get(key);
    if (known !== undefined) return known;
    const path = this.#allowedPath(name);
    const { value, lines } = readData(path, format, this.#atoms);
    this.#contents.set(key, value);
    this.#paths.add(path);
    if (lines === undefined) return value;
    const places = lines.map((line) => {
      reserveValue(0);
      return `${path}:${line}`;
    });
    this.#logs.set(value, places);
    for (const [i, entry] of asSequence(value).entries()) {
      if (!(entry instanceof FunctionValue)) continue;
      reserveValue(entry.values.length);
      for (const part of [entry, ...entry.values])
        if (part instanceof FunctionValue) this.#entries.set(part, places[i] as string);
    }
    return value;
  }

  /** `f[key]`, which also updates `furthest`. */
  readonly apply = (f: Value, key: Value): Value => {
    const result = apply(f, key);
    const isFurther = typeof key === 'number' && key - 1 > (this.furthest?.index ?? -1);
    if (!isFurther || !(f instanceof FunctionValue) || !f.isSequence || this.#entries.has(f)) return result;
    if (this.#logs.has(f) || this.#entries.has(result)) this.furthest = { log: f, index: key - 1 };
    return result;
  };

  /** `path:line`, or `undefined` past the end of the log. */
  placeOf({ log, index }: LogPosition): string | undefined {
    return this.#logs.get(log)?.[index] ?? this.#entries.get(log.values[index] as Value);
  }

  /** Warns if the spec has read other files than those that the user named, such as a sample log. */
  warnOfUnreadData(): void {
    const read = [...this.#paths];
    for (const named of read.length === 0 ? [] : this.#data)
      if (!read.some((path) => covers(named, path)))
        this.#warn?.(`the spec read ${read.join(', ')}, but nothing from --data ${named}; check the path in the spec`);
  }

  /** A relative name may start at the working directory, as in TLC, or at the spec. The user's own choice wins. */
  #locate(name: string, passed: readonly string[]): string {
    if (isAbsolute(name)) return name;
    const beside = join(this.#directory ?? '.', name);
    if (!existsSync(beside)) return existsSync(name) ? name : beside;
    if (existsSync(name) && passed.some((named) => isSameFile(named, name))) return name;
    if (this.#data.some((named) => isSameFile(named, beside))) return beside;
    const path = existsSync(name) && passed.some((named) => covers(named, name)) ? name : beside;
    const candidates = [name, beside, ...this.#data.map((directory) => join(directory, name))];
    const other = candidates.find((candidate) => existsSync(candidate) && !isSameFile(candidate, path));
    if (other !== undefined)
      this.#warn?.(`the spec reads ${resolve(path)}, and not ${resolve(other)}; remove one, or use an absolute path`);
    else if (!existsSync(name) && passed.includes(name))
      this.#warn?.(`${name} is not in the working directory, so the spec reads ${path}; pass that path if you mean it`);
    return path;
  }

  #allowedPath(name: string): string {
    const passed = [...this.#data, ...Object.values(this.env).filter((value) => value !== '')];
    const path = this.#locate(name, passed);
    const real = realPath(resolve(path));
    if (passed.some((file) => isSameFile(file, path))) return path;
    const roots = [...this.#data, ...(this.#directory === undefined ? [] : [this.#directory])];
    if (!roots.some((root) => covers(root, path)))
      throw new ValueError(`${path} is outside the directory of the spec; allow it with --data`);
    if (!dataExtensions.includes(extname(real).toLowerCase()) || (existsSync(real) && !statSync(real).isFile()))
      throw new ValueError(`${path} is not a data file (${dataExtensions.join(', ')}); allow it with --data`);
    return path;
  }
}
