/** The files and environment variables that a spec may read, and the lines from which its data came. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, extname, isAbsolute, join, resolve, sep } from 'node:path';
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
}

/** An element of a log, which is the sequence in a file, or one that the spec has derived from it. */
export interface LogPosition {
  readonly log: FunctionValue;
  readonly index: number;
}

const dataExtensions = ['.json', '.ndjson', '.jsonl', '.csv', '.tsv', '.log', '.trace', '.txt'];

/** The path without symbolic links. Its last parts need not exist. */
const realPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));

export class Inputs {
  readonly env: Readonly<Record<string, string>>;
  /** The furthest element of a log that `apply` has read since this was reset. */
  furthest: LogPosition | undefined;
  readonly #atoms: Atoms;
  readonly #data: readonly string[];
  readonly #directory: string | undefined;
  readonly #contents = new Map<string, Value>();
  /** `path:line` for the elements of each file. */
  readonly #logs = new Map<Value, readonly string[]>();
  /**
   * The same for each entry and its compound fields, which stay the same objects when a spec filters or sorts its log.
   */
  readonly #entries = new Map<Value, string>();

  constructor(atoms: Atoms, { env = {}, data = [] }: InputOptions, directory: string | undefined) {
    this.env = env;
    this.#atoms = atoms;
    this.#data = data;
    this.#directory = directory;
  }

  /** The contents of a file, which is read only once. Throws a `ValueError`. */
  read(name: string, format: DataFormat): Value {
    const key = `${format} ${name}`;
    const known = this.#contents.get(key);
    if (known !== undefined) return known;
    const path = this.#allowedPath(name);
    const { value, lines } = readData(path, format, this.#atoms);
    this.#contents.set(key, value);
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

  #allowedPath(name: string): string {
    const passed = [...this.#data, ...Object.values(this.env)];
    const isFromUser = passed.some((path) => name === path || name.startsWith(join(path, sep))) && existsSync(name);
    const beside = join(this.#directory ?? '.', name);
    // TLC starts at the working directory, and some specs rely on that.
    const path = isFromUser || isAbsolute(name) || (!existsSync(beside) && existsSync(name)) ? name : beside;
    const real = realPath(resolve(path));
    if (passed.some((file) => realPath(resolve(file)) === real)) return path;
    const roots = [...this.#data, ...(this.#directory === undefined ? [] : [this.#directory])];
    if (!roots.some((root) => real.startsWith(join(realPath(resolve(root)), sep))))
      throw new ValueError(`${path} is outside the directory of the spec; allow it with --data`);
    if (!dataExtensions.includes(extname(real).toLowerCase()) || (existsSync(real) && !statSync(real).isFile()))
      throw new ValueError(`${path} is not a data file (${dataExtensions.join(', ')}); allow it with --data`);
    return path;
  }
}
