/**
 * A copy of a user's code for sample requests. It has its own modules and global variables, so it cannot fill a cache
 * of the code that serves. In place of everything that leads out of the process, it gets stubs that do nothing. This
 * guards against ordinary code; it is no defense against hostile code.
 */
import { createRequire } from 'node:module';
import { runInNewContext } from 'node:vm';
import type { Build, BuildModule } from '../builds/build.js';
import { ironkeelImports, linkCommonJs } from '../builds/commonjs.js';

const pureModules =
  /^(node:)?(assert|async_hooks|buffer|crypto|events|os|path|perf_hooks|punycode|querystring|stream|string_decoder|url|util|zlib)\b/;
const pureGlobals =
  /^(Abort\w+|Blob|Buffer|DOMException|Event\w*(?<!Source)|Text\w+|URL\w*|atob|btoa|crypto|performance|structuredClone)$/;
const pureOfProcess = /^(arch|argv|cwd|execArgv|hrtime|memoryUsage|pid|platform|release|uptime|versions?)$/;

/** No result depends on these, so a request that uses them can still be sampled. */
const ignored =
  /^(node:)?(console|timers|tty|(set|clear)(Timeout|Interval|Immediate)|queueMicrotask|nextTick|std(out|err)|emitWarning|on|once)$/;

const networkGlobals = /^(fetch|WebSocket|EventSource|BroadcastChannel|localStorage)$/;
const networkExports = /^(connect|serve|open[A-Z]\w*|[A-Z]\w*Client)$/;

let reached: string | undefined;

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
    transform(module.source.replaceAll('import.meta', `Object({ url: \`file:///module\` })`), {
      transforms: module.format === 'typescript' ? ['typescript', 'imports'] : ['imports'],
      disableESTransforms: true,
    }).code;
  compiled.set(module, code);
  return code;
};

/** Returns the function that runs a new copy of `build`, and returns its export. That function throws its errors. */
export const sealedLoader = async ({ modules, exported }: Build): Promise<() => unknown> => {
  const own = await ironkeelImports(modules);
  return () => {
    let hasLoaded = false;
    const scope = sealedGlobals(() => hasLoaded);
    const external = (specifier: string): unknown => {
      const exports = own.get(specifier);
      if (exports !== undefined)
        return Object.fromEntries(
          Object.entries(exports).map(([name, value]) => [name, networkExports.test(name) ? stubOf(name) : value]),
        );
      if (specifier === 'node:process') return scope.process;
      const builtIn = process.getBuiltinModule(specifier);
      return builtIn === undefined || pureModules.test(specifier) ? builtIn : stubOf(specifier);
    };
    const pathOf = (index: number): string => `/${modules[index]?.name}`;
    const exports = linkCommonJs(modules, { external, pathOf, scope, compile })(0);
    hasLoaded = true;
    return Reflect.get(exports as object, exported);
  };
};
