/** Everything that a copy of a build reads from outside itself. It comes from the build's recording. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { OutsideRecording } from '../../../spec/stop-node.js';
import { type FileIndex, withoutBom } from '../file-index.js';
import { resolveNow } from '../further-code.js';
import { type Outcome, type Recording, shortDigest } from './recording.js';

const cloned = <A>(value: A): A => (typeof value === 'object' ? JSON.parse(JSON.stringify(value)) : value);

export interface InputParts {
  /** Without one, the copy reads the real environment and files, as the stored builds of release 0.5.0 did. */
  readonly recording: Recording | undefined;
  readonly index: FileIndex;
  /** The process's environment before any application changed it. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

export class Inputs {
  /** The first thing that the copy has asked for in vain, as a clause. It stays, even if the copy catches the error. */
  fault: string | undefined;
  isLoading = true;
  /** Whether the copy was loading when it last listed the environment. */
  #listedWhileLoading: boolean | undefined;
  readonly recording: Recording | undefined;
  readonly index: FileIndex;
  readonly #parts: InputParts;

  constructor(parts: InputParts) {
    this.#parts = parts;
    this.recording = parts.recording;
    this.index = parts.index;
  }

  get cwd(): string {
    return this.recording?.cwd ?? realCwd();
  }

  miss(what: string): never {
    this.fault ??= what;
    throw new OutsideRecording(what);
  }

  listVariables(): readonly string[] {
    this.#listedWhileLoading = this.isLoading;
    const names = Object.keys(this.recording?.envDigests ?? realEnv);
    return names.filter((name) => !this.#takesPresent(name) || this.#parts.env[name] !== undefined);
  }

  hasVariable(name: string): boolean {
    return Object.hasOwn(this.recording?.envDigests ?? realEnv, name);
  }

  /** The value of a variable that exists. */
  variable(name: string): string | undefined {
    if (this.recording === undefined) return realEnv[name];
    if (this.#takesPresent(name)) return this.#parts.env[name];
    const { env, envDigests, salt } = this.recording;
    const isKept = Object.hasOwn(env, name);
    const value = isKept ? env[name] : this.#parts.env[name];
    if (value === undefined || (!isKept && shortDigest(salt + value) !== envDigests[name]))
      this.miss(`reads the environment variable ${name} (which has changed)`);
    return value;
  }

  /** The result that `read` had in the recording. `derived` may know it from the kept files. */
  value(key: string, read: () => unknown, derived?: () => Outcome | undefined): unknown {
    if (this.recording === undefined) return read();
    const { calls } = this.recording;
    const { value, error } = calls[key] ?? derived?.() ?? this.miss(`asks for ${key}`);
    if (error !== undefined) throw Object.assign(new Error(error.message), error);
    return cloned(value);
  }

  /** Like `value`, for the contents or the existence of a file or a directory. */
  ofFile(call: string, path: string, read: () => unknown, derived: () => Outcome | undefined): unknown {
    return this.value(`${call} ${path}`, read, derived);
  }

  /** The file of a module; `null` if there is none. */
  locate(from: string, specifier: string): string | null {
    const what = `${specifier} from ${dirname(from)}`;
    const known = this.index.locate(from, specifier);
    if (known !== undefined) return known;
    const missing = (): never => this.miss(`requires ${what}`);
    const file = this.value(`module ${what}`, () => resolveNow(from, specifier), missing);
    return file === undefined ? missing() : (file as string | null);
  }

  /** The text of a module that is not among the build's. */
  textOf(file: string): string {
    const kept = this.index.textOf(file);
    if (kept !== undefined && this.recording?.named.texts[file] === undefined) return kept;
    const derived = (): Outcome => ({
      value: Buffer.from(this.index.contentOf(file) ?? this.miss(`requires ${file}`)).toString('base64'),
    });
    const bytes = this.ofFile('open', file, () => readFileSync(file, 'base64'), derived) as string;
    return withoutBom(Buffer.from(bytes, 'base64').toString());
  }

  /**
   * A copy of the whole environment reads variables that the source never names, and that may differ at each start. A
   * stored build gets their present values, unless release 0.6.0 stored it.
   */
  #takesPresent(name: string): boolean {
    const { samples, hasListedEnv, env = {} } = this.recording ?? {};
    const isCopying = hasListedEnv === true && this.#listedWhileLoading === this.isLoading;
    return isCopying && samples !== undefined && !Object.hasOwn(env, name);
  }
}

// While a copy runs, the global `process` and its `cwd` lead back here.
const realEnv = process.env;
const realCwd = process.cwd;
