/** Loads a stored build without its original files, and replays what it read from outside itself. */
import { isBuiltin } from 'node:module';
import { loadWatched } from '../../../protocol/purity/ambient.js';
import { whyOf } from '../../../services/modules/modules.js';
import { install, type Property, type Surroundings } from '../../../services/modules/shared-objects.js';
import { E } from '../../../spec/prelude.js';
import { type Build, isEsModule } from '../build.js';
import { CommonJsLinker, ironkeelImports, placed } from '../copy/commonjs.js';
import { Enclosure, holding } from '../copy/enclosure.js';
import { FileIndex } from '../file-index.js';
import { requiredIn } from '../further-code.js';
import { type CopyLinks, importModules } from './es-modules.js';
import { Inputs } from './inputs.js';
import { NodeModules } from './node-modules.js';
import { otherSetting } from './recording.js';

export interface CopyOptions {
  /** Those of the configured code. */
  readonly surroundings: Surroundings;
  /** The path that stack traces show for the modules of release 0.5.0, which have none. */
  readonly place: string;
}

/** A loaded copy. Its functions must run inside `enclosure.around`. */
export interface Copy {
  readonly exported: unknown;
  readonly enclosure: Enclosure;
  readonly inputs: Inputs;
}

const formatStack =
  Error.prepareStackTrace ??
  ((error: Error, frames: readonly NodeJS.CallSite[]): string =>
    [Error.prototype.toString.call(error), ...frames].join('\n    at '));
let stacks = 0;

/**
 * A result that depends on a copy's URL cannot equal the original's. Each stack shows another one, so such a step is
 * impure, and a repair can replace it.
 */
const unsteadyStack = (error: Error, frames: NodeJS.CallSite[]): string =>
  String(formatStack(error, frames)).replaceAll(/\?stored=\d+/g, `?stored=${stacks++}`);

/** The variables of the program that embeds the node cannot be recorded. A copy may replace one, but not read it. */
const foreignVariables = (inputs: Inputs, { globals }: Surroundings): readonly Property[] =>
  inputs.recording?.foreignGlobals.map((name): Property => {
    const key = name.startsWith('@@') ? Symbol.for(name.slice(2)) : name;
    const get = (): never => inputs.miss(`shares the global variable ${name} with the program that embeds it`);
    return [globalThis, key, { get, set: (value) => install([holding(key, value)]), configurable: true }];
  }) ?? globals;

/** For a build of release 0.5.0, which looked for each literal name, and left out those that it did not find. */
const locateInFirstFormat = (inputs: Inputs, from: string, specifier: string): null => {
  if (!requiredIn(inputs.index.textOf(from) ?? '').includes(specifier)) inputs.fault ??= `requires ${specifier}`;
  return null;
};

const unloaded = (build: Build, own: ReadonlyMap<string, object>, options: CopyOptions) => {
  const { surroundings, place } = options;
  const { recording, kept } = build;
  const modules = placed(build.modules, place);
  const index = new FileIndex(modules, ...[kept, recording?.named].filter((part) => part !== undefined));
  const inputs = new Inputs({ recording, index, env: surroundings.env });
  const node = new NodeModules({ inputs, requireFrom: (file) => linker.requireFrom(file) });
  const external = (specifier: string): unknown => {
    if (isBuiltin(specifier)) return node.get(specifier);
    const exports = own.get(specifier);
    return exports && node.ironkeel(exports);
  };
  const linker: CommonJsLinker = new CommonJsLinker(modules, {
    external,
    locate: (from, specifier) => (kept ? inputs.locate(from, specifier) : locateInFirstFormat(inputs, from, specifier)),
    textOf: (file) => inputs.textOf(file),
    importLater: () => node.dropped('import() in CommonJS'),
    unsupported: (what) => inputs.miss(what),
    onExtension: (extension) => index.addExtension(extension),
  });
  const texts = [...modules.map(({ source }) => source), ...Object.values(kept?.texts ?? {})];
  const isMentioned = (name: string): boolean => name === 'fetch' || texts.some((text) => text.includes(name));
  const enclosure = new Enclosure({
    replaced: [...node.globals(isMentioned), holding('prepareStackTrace', unsteadyStack, Error)],
    process: node.get('process') as object,
    variables: foreignVariables(inputs, surroundings),
    pristine: surroundings.patches,
  });
  return { modules, inputs, node, external, linker, enclosure };
};

/** Loads a new instance of `build`. `Left`: one clause. */
export const loadCopy = async (build: Build, options: CopyOptions): Promise<E.Either<string, Copy>> => {
  const setting = build.recording && otherSetting(build.recording, options.surroundings);
  if (setting !== undefined) return E.left(setting);
  const own = await ironkeelImports(build.modules);
  const { modules, inputs, node, external, linker, enclosure } = unloaded(build, own, options);
  let importsInFlight = 0;
  const links: CopyLinks = {
    enter: () => enclosure.enter(),
    exportsOf: (target) => (typeof target === 'number' ? linker.exportsAt(target) : external(target)),
    importing: (start) => {
      if (!inputs.isLoading) return node.dropped('import()');
      importsInFlight++;
      return start().finally(() => importsInFlight--);
    },
  };
  // A facade reads each name that it exports, and reading a member of `process` counts as using it.
  const users = modules.filter((one) => isEsModule(one) && Object.values(one.imports).includes('node:process'));
  const namesOf = (specifier: string): readonly string[] =>
    Object.keys(own.get(specifier) ?? process.getBuiltinModule(specifier) ?? {}).filter(
      (name) => specifier !== 'node:process' || users.some(({ source }) => source.includes(name)),
    );
  const load = async (): Promise<unknown> => {
    const exports = await importModules(modules, links, namesOf);
    if (importsInFlight > 0 && build.recording) inputs.miss('does not await an import()');
    return exports[build.exported];
  };
  const loaded = await loadWatched(
    () => enclosure.loading(load),
    () => undefined,
  ).then(E.right, (error: unknown) => E.left(`a copy of it does not load (${whyOf(error)})`));
  inputs.isLoading = false;
  if (build.kept !== undefined && build.further === undefined) linker.forget();
  if (inputs.fault !== undefined && build.kept !== undefined) return E.left(`it ${inputs.fault} while it loads`);
  return E.isLeft(loaded) ? loaded : E.right({ exported: loaded.right, enclosure, inputs });
};
