/**
 * A copy of a build on which a node can try a request. It has its own modules and global variables, so it cannot fill a
 * cache of the code that serves. In place of everything that leads out of the process, it gets stubs that do nothing.
 * This guards against ordinary code; it is no defense against hostile code.
 */
import fs from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { runInNewContext } from 'node:vm';
import { Probe, underProbe } from '../../../protocol/purity/ambient.js';
import { ignoringHiddenWrites } from '../../../protocol/purity/caught-writes.js';
import { endsWithin, stepMsMaxDefault } from '../../../refinement/ends-within.js';
import { install, presentVariables, watchBuiltIns } from '../../../services/modules/shared-objects.js';
import { E } from '../../../spec/prelude.js';
import type { Build, BuildModule } from '../build.js';
import { withoutBom } from '../file-index.js';
import { resolveNow } from '../further-code.js';
import { CommonJsLinker, ironkeelImports, placed } from './commonjs.js';
import { Enclosure } from './enclosure.js';

const pureModules =
  /^(node:)?(assert|async_hooks|buffer|crypto|diagnostics_channel|events|os|path|perf_hooks|punycode|querystring|stream|string_decoder|url|util|zlib)\b/;
const pureGlobals =
  /^(Abort\w+|Blob|Buffer|DOMException|Event\w*(?<!Source)|Text\w+|URL\w*|atob|btoa|crypto|performance|structuredClone)$/;
const pureOfProcess = /^(arch|argv|cwd|execArgv|hrtime|memoryUsage|pid|platform|release|uptime|versions?)$/;

/** No result depends on these, so a module may use them while it loads. */
const ignored =
  /^(node:)?(console|timers|tty|(set|clear)(Timeout|Interval|Immediate)|queueMicrotask|nextTick|std(out|err)|emitWarning|on|once)$/;

const networkGlobals = /^(fetch|WebSocket|EventSource|BroadcastChannel|localStorage)$/;
const networkExports = /^(connect|serve|open[A-Z]\w*|[A-Z]\w*Client)$/;

/** Whether a copy has called a stub. */
let hasReachedOut = false;

/** It never throws: inside a promise that nobody awaits, an exception would end the process. */
const stubOf = (name: string): object => {
  const called = (): object => {
    hasReachedOut ||= !ignored.test(name);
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

const sealedGlobals = (): Readonly<Record<string, unknown>> => {
  const standard: readonly string[] = runInNewContext('Object.getOwnPropertyNames(globalThis)');
  const scope: Record<string, unknown> = {};
  for (const name of Object.getOwnPropertyNames(globalThis)) {
    const stub = ignored.test(name) || networkGlobals.test(name) ? stubOf(name) : undefined;
    const isShared = stub === undefined && (standard.includes(name) || pureGlobals.test(name));
    Object.defineProperty(scope, name, {
      configurable: true,
      get: () => (isShared ? Reflect.get(globalThis, name) : stub),
      set: (value) => Object.defineProperty(scope, name, { value, writable: true }),
    });
  }
  return Object.assign(scope, { globalThis: scope, global: scope, self: scope, process: sealedProcess() });
};

const compile = (module: BuildModule): string => {
  const { transform } = createRequire(import.meta.url)('sucrase') as typeof import('sucrase');
  return transform((module.compiled ?? module.source).replaceAll('import.meta', '__importMeta'), {
    transforms: module.format === 'typescript' && !module.compiled ? ['typescript', 'imports'] : ['imports'],
    disableESTransforms: true,
    preserveDynamicImport: true,
  }).code;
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

const linkerOf = (build: Build, own: ReadonlyMap<string, object>): CommonJsLinker => {
  const scope = sealedGlobals();
  const external = (specifier: string): unknown => {
    const exports = own.get(specifier);
    if (exports !== undefined)
      return Object.fromEntries(
        Object.entries(exports).map(([name, value]) => [name, networkExports.test(name) ? stubOf(name) : value]),
      );
    if (!isBuiltin(specifier)) return undefined;
    const name = specifier.replace(/^(node:)?/, 'node:');
    if (name === 'node:process') return scope.process;
    if (name === 'node:fs') return Object.fromEntries(Object.keys(fs).map((member) => [member, stubOf(name)]));
    if (name === 'node:module') return { createRequire: (file: unknown) => linker.requireFrom(String(file)) };
    return pureModules.test(name) ? process.getBuiltinModule(name) : stubOf(name);
  };
  const linker: CommonJsLinker = new CommonJsLinker(placed(build.modules, '/sealed'), {
    external,
    scope,
    compile,
    locate: (from, specifier) => resolveNow(from, specifier) ?? null,
    textOf: (file) => withoutBom(fs.readFileSync(file, 'utf8')),
    importLater: () => new Promise(() => undefined),
    unsupported: (what) => {
      hasReachedOut = true;
      throw new Error(`it ${what}`);
    },
  });
  return linker;
};

/** The export of a new copy; `undefined` if the code does not load without the outside. */
export const sealedExport = async (build: Build): Promise<unknown> => {
  const linker = linkerOf(build, await ironkeelImports(build.modules));
  let exported: unknown;
  const load = (): void => {
    exported = Reflect.get(harmlessly(() => linker.exportsAt(0)) as object, build.exported);
  };
  // The enclosure catches the copy's rejected promises. It stays outside the time limit, which could end it halfway.
  const { around } = new Enclosure({ replaced: [], variables: presentVariables(), pristine: [] });
  const limited = (): boolean => ignoringHiddenWrites(() => endsWithin(stepMsMaxDefault, load));
  hasReachedOut = false;
  E.tryCatch(() => underProbe(new Probe(0), around<boolean>, [limited]), String);
  return hasReachedOut ? undefined : exported;
};
