/**
 * Node's modules and global functions, as a copy of a build sees them. Reads go to its inputs. Anything that would
 * outlive a call is a miss while the copy loads, and is dropped in a request, whose result cannot depend on it.
 */
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import util from 'node:util';
import type { Property } from '../../../services/modules/shared-objects.js';
import { holding } from '../copy/enclosure.js';
import { environmentOf } from './environment.js';
import { fileReaders } from './file-readers.js';
import type { Inputs } from './inputs.js';
import { type Callable, idleTimer, inert, overlay, timerNames } from './overlay.js';

const realProcess = process;

/** Their results depend on their arguments alone, or are checked in each step, as clocks are. */
const pureModules =
  /^(assert|async_hooks|buffer|constants|crypto|diagnostics_channel|events|path|perf_hooks|punycode|querystring|stream|string_decoder|url|util|vm|zlib)\b/;
const pureFunctions =
  /^(net\.(isIP(v[46])?|BlockList|SocketAddress)|module\.isBuiltin|https?\.Agent|http\.validateHeader\w+|v8\.(de)?serialize|fs\.(Stats|Dirent))$/;
const pureOfProcess =
  /^(arch|platform|release|versions?|features|config|pid|hrtime|uptime|cpuUsage|memoryUsage|listeners|listenerCount)$/;
const listening = /^(on|once|off|(add|remove|prepend)\w*Listeners?|setMaxListeners)$/;
const outputs = /^(fs\.(appendFile|writeFile|mkdir)Sync)$/;
const asynchronous = /^((https?|http2|net|tls|dgram|dns|fs|child_process)[./](?!.*Sync$)|worker_threads\.Worker$)/;
const networkGlobals = ['fetch', 'WebSocket', 'EventSource', 'BroadcastChannel'];
const networkExports = /^(connect|serve|open[A-Z]\w*|[A-Z]\w*Client)$/;

const ending = /^process\.(exit|abort|kill)$/;

/** Whether a call of a function in `node:crypto` or `node:zlib` continues on the thread pool. */
const callsBack = (path: string, args: readonly unknown[]): boolean =>
  /^(crypto|zlib)\./.test(path) && (typeof args.at(-1) === 'function' || path.startsWith('zlib.create'));

const later = (run: Callable, ...args: unknown[]): void => void Promise.resolve().then(() => run(...args));

export interface ModuleParts {
  readonly inputs: Inputs;
  readonly requireFrom: (file: string) => unknown;
}

export class NodeModules {
  readonly #parts: ModuleParts;
  readonly #inputs: Inputs;
  readonly #modules = new Map<string, unknown>();

  constructor(parts: ModuleParts) {
    this.#parts = parts;
    this.#inputs = parts.inputs;
  }

  /**
   * The global functions and objects that differ from the process's. Replacing a network class loads it, so unused ones
   * stay.
   */
  globals(isMentioned: (name: string) => boolean): readonly Property[] {
    return [
      holding('cwd', () => this.#inputs.cwd, realProcess),
      holding('nextTick', later, realProcess),
      holding('console', this.get('console')),
      holding('queueMicrotask', later),
      ...timerNames.map((name) => holding(name, this.#timer(name))),
      ...(isMentioned('subtle') ? this.#webCrypto() : []),
      ...networkGlobals
        .filter((name) => name in globalThis && isMentioned(name))
        .map((name) =>
          holding(
            name,
            this.#guarded(Object.bind(undefined), () => this.dropped(name)),
          ),
        ),
    ];
  }

  /** The exports of a module of Ironkeel. */
  ironkeel(exports: object): object {
    return overlay(exports, (key, member) =>
      networkExports.test(key) ? this.#guarded(member(), () => this.dropped(key)) : member(),
    );
  }

  /** The exports of one of Node's modules. */
  get(specifier: string): unknown {
    const name = specifier.replace(/^node:/, '');
    if (!this.#modules.has(name)) this.#modules.set(name, this.#newModule(name));
    return this.#modules.get(name);
  }

  /** The result of starting asynchronous work. */
  dropped(name: string): object {
    const inputs = this.#inputs;
    if (inputs.isLoading && inputs.recording !== undefined) inputs.miss(`uses ${name}`);
    return inert(() => inputs.miss(`uses the result of ${name}`));
  }

  /** While it loads, a copy would only repeat the output of the original. */
  get #isSilent(): boolean {
    return this.#inputs.isLoading;
  }

  #newModule(name: string): unknown {
    const original = realProcess.getBuiltinModule(`node:${name}`) as object | undefined;
    if (original !== undefined && (name === 'crypto' || name === 'zlib'))
      return overlay(original, (key, member) => this.#withoutCallback(`${name}.${key}`, member()));
    if (original === undefined || pureModules.test(name)) return original;
    if (name === 'process') return overlay(original, (key, member) => this.#ofProcess(key, member));
    if (name === 'console') return overlay(original, (key, member) => this.#ofConsole(key, member()));
    if (name === 'timers') return overlay(original, (key, member) => (/^set/.test(key) ? this.#timer(key) : member()));
    if (name === 'timers/promises') return this.#unusable(name, original);
    const readers = name.startsWith('fs') ? fileReaders(this.#inputs) : undefined;
    return overlay(original, (key, member) => {
      const path = `${name}.${key}`;
      const reader = readers?.get(name === 'fs' ? key : `${key}Sync`) as Callable | undefined;
      if (reader === undefined) return this.#memberAt(path, member());
      if (name === 'fs') return this.#inputs.recording === undefined ? member() : reader;
      return (...args: unknown[]) => (this.#inputs.isLoading ? (async () => reader(...args))() : this.dropped(path));
    });
  }

  /** A callback from the thread pool would run outside the copy's enclosure, with the real network. */
  #withoutCallback(path: string, member: unknown): unknown {
    if (typeof member !== 'function') return member;
    return new Proxy(member, {
      apply: (target, self, args) => (callsBack(path, args) ? this.dropped(path) : Reflect.apply(target, self, args)),
    });
  }

  /** The promises of Web Crypto settle after their request, too. */
  #webCrypto(): readonly Property[] {
    const owner: Record<string, Callable> = Object.getPrototypeOf(crypto.subtle);
    const names = Object.getOwnPropertyNames(owner).filter((name) => name !== 'constructor');
    const use = (call: () => unknown): unknown => (this.#inputs.isLoading ? call() : this.dropped('crypto.subtle'));
    return names.map((name) => holding(name, this.#guarded(owner[name], use), owner));
  }

  #memberAt(path: string, member: unknown): unknown {
    if (pureFunctions.test(path)) return member;
    if (path === 'fs.promises') return this.get('fs/promises');
    if (path === 'module.createRequire') return (file: unknown) => this.#parts.requireFrom(String(file));
    if (typeof member === 'function' && (path.startsWith('os.') || path === 'tty.isatty'))
      return (...args: unknown[]) =>
        this.#inputs.value(`${path}(${JSON.stringify(args).slice(1, -1)})`, () => member(...args));
    const unusable = this.#unusable(path, member);
    if (path !== 'fs.write' && path !== 'fs.writeSync') return unusable;
    return (fd: unknown, ...args: unknown[]) =>
      fd === 1 || fd === 2
        ? this.#print(args, (data) => fs.writeSync(fd, Buffer.from(data)))
        : (unusable as Callable)(fd, ...args);
  }

  /**
   * Writes to standard output or standard error, as loggers do. `args` are the data, and perhaps an offset and a
   * callback.
   */
  #print(args: readonly unknown[], write: (data: string | Uint8Array) => unknown): number {
    const [data, offset] = args as [string | Uint8Array, unknown];
    const rest = typeof data !== 'string' && typeof offset === 'number' ? data.subarray(offset) : data;
    const written = this.#isSilent ? undefined : write(rest);
    const length = typeof written === 'number' ? written : Buffer.byteLength(rest);
    const callback = args.at(-1);
    if (typeof callback === 'function') later(callback as Callable, null, length);
    return length;
  }

  #ofConsole(key: string, member: unknown): unknown {
    if (key === '_stdout' || key === '_stderr') return Reflect.get(this.get('process') as object, key.slice(1));
    if (!/^[a-z]/.test(key) || typeof member !== 'function') return member;
    return (...args: unknown[]) => void (this.#isSilent || member(...args));
  }

  #streamOf(name: 'stdout' | 'stderr'): object {
    const stream: object = overlay(realProcess[name], (key, member) => {
      if (key === 'write')
        return (...args: unknown[]) => this.#print(args, (data) => realProcess[name].write(data)) >= 0;
      if (listening.test(key) || key === 'emit') return () => stream;
      const value = member();
      return typeof value === 'function' ? value.bind(realProcess[name]) : value;
    });
    return stream;
  }

  #ofProcess(key: string, member: () => unknown): unknown {
    const inputs = this.#inputs;
    if (key === 'env') return environmentOf(inputs);
    if (key === 'cwd') return () => inputs.cwd;
    if (key === 'nextTick') return later;
    if (key === 'getBuiltinModule') return (name: string) => this.get(name);
    if (key === 'stdout' || key === 'stderr') return this.#streamOf(key);
    if (key === 'loadEnvFile') return (file: unknown = '.env') => this.#loadEnvFile(file);
    if (key === 'emitWarning') return this.#ofConsole(key, member());
    if (listening.test(key)) return () => this.get('process');
    if (key === 'stdin' || (key === 'mainModule' && member() !== undefined)) inputs.miss(`uses process.${key}`);
    const value = member();
    if (pureOfProcess.test(key) || value === undefined) return value;
    if (ending.test(`process.${key}`)) return this.#ending(key, this.#unusable(`process.${key}`, value) as Callable);
    return typeof value === 'function'
      ? this.#unusable(`process.${key}`, value)
      : inputs.value(`process.${key}`, member);
  }

  /** The node's limiter fails a request that tries to end the process. A missed input would stop the node instead. */
  #ending(key: string, unusable: Callable): Callable {
    return (...args) => {
      const endsThis = !this.#isSilent && (key !== 'kill' || args[0] === realProcess.pid);
      return endsThis ? Reflect.apply(Reflect.get(realProcess, key), realProcess, args) : unusable(...args);
    };
  }

  #loadEnvFile(file: unknown): void {
    const { env } = this.get('process') as NodeJS.Process;
    const text = (this.get('fs') as { readFileSync: Callable }).readFileSync(file, 'utf8') as string;
    for (const [name, value] of Object.entries(util.parseEnv(text))) env[name] ??= value;
  }

  /** A timer from the loading could change the module before any request. One from a pure request cannot. */
  #timer(name: string): Callable {
    return () => {
      if (this.#inputs.isLoading) this.dropped(name);
      return idleTimer();
    };
  }

  /** A member whose use no recording can replay. */
  #unusable(path: string, member: unknown): unknown {
    if (typeof member === 'function') return this.#guarded(member, (call) => this.#use(path, call));
    if (typeof member !== 'object' || member === null || Array.isArray(member)) return member;
    return overlay(member, (key, inner) => this.#unusable(`${path}.${key}`, inner()));
  }

  #use(path: string, call: () => unknown): unknown {
    const inputs = this.#inputs;
    if (asynchronous.test(path) || path.startsWith('timers')) return this.dropped(path);
    const ends = ending.test(path);
    if (inputs.recording === undefined && !ends) return call();
    if (inputs.isLoading || !(ends || outputs.test(path))) inputs.miss(`uses ${path}`);
    return ends ? inputs.miss(`uses ${path}`) : this.#output(call);
  }

  /** A deployment may have removed the old release's directory. The original's write succeeds, so this one must too. */
  #output(write: () => unknown): unknown {
    const isGone = (directory: string): boolean => {
      const kind = this.#inputs.index.kindOf(directory);
      if (kind !== undefined) return kind === 'directory' && !fs.existsSync(directory);
      return directory !== dirname(directory) && isGone(dirname(directory));
    };
    try {
      return write();
    } catch (error) {
      const { path } = error as NodeJS.ErrnoException;
      if (path === undefined || !isGone(dirname(resolve(path)))) throw error;
      return undefined;
    }
  }

  #guarded(member: unknown, use: (call: () => unknown) => unknown): unknown {
    if (typeof member !== 'function') return member;
    return new Proxy(member, {
      apply: (target, self, args) => use(() => Reflect.apply(target, self, args)),
      construct: (target, args, made) => Object(use(() => Reflect.construct(target, args, made))),
    });
  }
}
