/**
 * A copy for sample requests, of code that has no recording. It has its own modules and global variables, so it cannot
 * fill a cache of the code that serves. In place of everything that leads out of the process, it gets stubs that do
 * nothing. This guards against ordinary code; it is no defense against hostile code.
 */
import fs from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { runInNewContext } from 'node:vm';
import type { Around } from '../../../services/modules/late-require.js';
import { install, presentVariables, watchBuiltIns } from '../../../services/modules/shared-objects.js';
import type { Build, BuildModule } from '../build.js';
import { CommonJsLinker, ironkeelImports, placed } from '../copy/commonjs.js';
import { Enclosure } from '../copy/enclosure.js';
import { withoutBom } from '../file-index.js';
import { resolveNow } from '../further-code.js';

const pureModules =
  /^(node:)?(assert|async_hooks|buffer|crypto|diagnostics_channel|events|os|path|perf_hooks|punycode|querystring|stream|string_decoder|url|util|zlib)\b/;
const pureGlobals =
  /^(Abort\w+|Blob|Buffer|DOMException|Event\w*(?<!Source)|Text\w+|URL\w*|atob|btoa|crypto|performance|structuredClone)$/;
const pureOfProcess = /^(arch|argv|cwd|execArgv|hrtime|memoryUsage|pid|platform|release|uptime|versions?)$/;

/** No result depends on these, so a request that uses them can still be sampled. */
const ignored =
  /^(node:)?(console|timers|tty|(set|clear)(Timeout|Interval|Immediate)|queueMicrotask|nextTick|std(out|err)|emitWarning|on|once)$/;

const networkGlobals = /^(fetch|WebSocket|EventSource|BroadcastChannel|localStorage)$/;
const networkExports = /^(connect|serve|open[A-Z]\w*|[A-Z]\w*Client)$/;

let reached: string | undefined;

/** Makes the sample that is running fail. */
export const noteOutsideUse = (name: string): void => {
  reached ??= name;
};

/** What a copy has tried to use outside itself since the last call, such as `node:fs`. */
export const takeOutsideUse = (): string | undefined => {
  const name = reached;
  reached = undefined;
  return name;
};

/** It never throws: inside a promise that nobody awaits, an exception would end the process. */
const stubOf = (name: string): object => {
  const called = (): object => {
    if (!ignored.test(name)) reached ??= name;
    return stub;
  };
  const stub: object = new Proxy(Object.bind(undefined), {
    apply: called,
    construct: called,
    get: (_, key) => (typeof key === 'string' ? stub : key === Symbol.toPrimitive ? () => '' : undefined),
  });
  return stub;
};

const sealedProcess = (): object => {
  const entries = [...Object.keys(process), 'on', 'once'].map((name) => [
    name,
    pureOfProcess.test(name) ? Reflect.get(process, name) : stubOf(ignored.test(name) ? name : `process.${name}`),
  ]);
  return { ...Object.fromEntries(entries), env: { ...process.env } };
};

/** `hasLoaded`: libraries look for their own global variables while they load, and define those that are missing. */
const sealedGlobals = (hasLoaded: () => boolean): Readonly<Record<string, unknown>> => {
  const standard: readonly string[] = runInNewContext('Object.getOwnPropertyNames(globalThis)');
  const scope: Record<string, unknown> = {};
  for (const name of Object.getOwnPropertyNames(globalThis)) {
    const stub = ignored.test(name) || networkGlobals.test(name) ? stubOf(name) : undefined;
    const isShared = stub === undefined && (standard.includes(name) || pureGlobals.test(name));
    Object.defineProperty(scope, name, {
      configurable: true,
      get: () => {
        if (isShared) return Reflect.get(globalThis, name);
        if (stub === undefined && hasLoaded()) reached ??= `the global variable ${name}`;
        return stub;
      },
      set: (value) => Object.defineProperty(scope, name, { value, writable: true }),
    });
  }
  return Object.assign(scope, { globalThis: scope, global: scope, self: scope, process: sealedProcess() });
};

const compiled = new WeakMap<BuildModule, string>();

const compile = (module: BuildModule): string => {
  const { transform } = createRequire(import.meta.url)('sucrase') as typeof import('sucrase');
  const code =
    compiled.get(module) ??
    transform((module.compiled ?? module.source).replaceAll('import.meta', '__importMeta'), {
      transforms: module.format === 'typescript' && !module.compiled ? ['typescript', 'imports'] : ['imports'],
      disableESTransforms: true,
      preserveDynamicImport: true,
    }).code;
  compiled.set(module, code);
  return code;
};

const fileReaders = /^(exists|readFile|readdir|realpath|stat)Sync$/;

/** `node:fs` for a copy. While `mayRead`, it reads what the serving code has read too. */
const sealedFs = (mayRead: () => boolean): object => {
  const stub = stubOf('node:fs') as () => unknown;
  const memberOf = (name: string): unknown =>
    fileReaders.test(name) ? (...args: unknown[]) => (mayRead() ? Reflect.get(fs, name) : stub)(...args) : stub;
  return Object.fromEntries(Object.keys(fs).map((name) => [name, memberOf(name)]));
};

/** Runs `load`, and undoes its writes to built-in objects. */
const harmlessly = <A>(load: () => A): A => {
  const changes = watchBuiltIns();
  try {
    return load();
  } finally {
    install(changes());
  }
};

/** For the code of sealed copies, whose rejected promises must not end the process. */
export const guardingPromises = (): Around =>
  new Enclosure({ replaced: [], variables: presentVariables(), pristine: [] }).around;

/** Runs a new copy, and returns its export. It throws the copy's errors. */
export interface SealedLoader {
  (): unknown;
  /** Whether a copy has required a module in a request, or by a computed name. */
  hasRequiredLate(): boolean;
}

/** With `readsFiles`, a copy may read files while it loads. */
export const sealedLoader = async (build: Build, readsFiles = false): Promise<SealedLoader> => {
  const own = await ironkeelImports(build.modules);
  const linkers: CommonJsLinker[] = [];
  const load = (): unknown => {
    let hasLoaded = false;
    const scope = sealedGlobals(() => hasLoaded);
    const external = (specifier: string): unknown => {
      const exports = own.get(specifier);
      if (exports !== undefined)
        return Object.fromEntries(
          Object.entries(exports).map(([name, value]) => [name, networkExports.test(name) ? stubOf(name) : value]),
        );
      if (!isBuiltin(specifier)) return undefined;
      const name = specifier.replace(/^(node:)?/, 'node:');
      if (name === 'node:process') return scope.process;
      if (name === 'node:fs') return sealedFs(() => readsFiles && !hasLoaded);
      if (name === 'node:module') return { createRequire: (file: unknown) => linker.requireFrom(String(file)) };
      return pureModules.test(name) ? process.getBuiltinModule(name) : stubOf(name);
    };
    const linker: CommonJsLinker = new CommonJsLinker(placed(build.modules, '/sampled'), {
      external,
      scope,
      compile,
      locate: (from, specifier) => resolveNow(from, specifier) ?? null,
      textOf: (file) => withoutBom(fs.readFileSync(file, 'utf8')),
      importLater: () => new Promise(() => undefined),
      unsupported: (what) => {
        noteOutsideUse("Node's module loader");
        throw new Error(`it ${what}`);
      },
    });
    linkers.push(linker);
    const exports = harmlessly(() => linker.exportsAt(0));
    hasLoaded = true;
    linker.loaded(false);
    return Reflect.get(exports as object, build.exported);
  };
  return Object.assign(load, { hasRequiredLate: () => linkers.some((linker) => linker.hasRequiredLate) });
};
