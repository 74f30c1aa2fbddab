/** Finds the monitors that were generated from a module, and tells whether they are stale. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { CompiledModule } from '../../refinement/monitor/monitor.js';
import { TlaError } from '../syntax/source.js';
import { compileMonitor, type GeneratedMonitor, headerOf, outlineLine } from './compile.js';

/** The names that a generated file can have. */
const generatedNames = ['compiled.ts', 'compiled.js', 'compiled.mjs'];

/** Git may have changed the line endings. */
const textOf = (path: string): string => readFileSync(path, 'utf8').replaceAll('\r\n', '\n');

/** The files in `directory` that were generated from the module `name`. */
export const generatedFrom = (name: string, directory: string): readonly string[] =>
  generatedNames
    .map((file) => join(directory, file))
    .filter((path) => existsSync(path) && textOf(path).startsWith(headerOf(name)));

/** A build reprints the generated file, so in its output only the digest of the code can be compared. */
const isCurrent = (path: string, { code, version }: GeneratedMonitor): boolean => {
  const text = textOf(path);
  const isBuilt = /^\/\/# sourceMappingURL=/m.test(text) || existsSync(path.replace(/\.(m?)[jt]s$/, '.d.$1ts'));
  // Only `linkOf` needs the outline, and it refuses a file that has none.
  const withoutOutline = code.replace(new RegExp(`^  ${outlineLine}.*\n`, 'm'), '');
  return (
    text === code || text === withoutOutline || (isBuilt && /^\s*version: ['"](\w+)['"]/m.exec(text)?.[1] === version)
  );
};

type Running = Pick<CompiledModule, 'name' | 'version' | 'outline'>;

/** A new assumption can end a constant's default, and leave the code unchanged. */
const isSame = (running: Running, { version, outline }: GeneratedMonitor): boolean =>
  running.version === version && JSON.stringify(running.outline ?? outline) === JSON.stringify(outline);

/**
 * Says why a monitor of the module at `path` is not what the module compiles to, or returns `undefined`. It looks at
 * the files beside the module, and at the monitor that a system's nodes are `running`.
 */
export const staleMonitorOf = (
  path: string,
  libraries: readonly string[],
  running: Running | undefined,
): string | undefined => {
  const name = basename(path, '.tla');
  const files = generatedFrom(name, dirname(path));
  if (files.length === 0 && running?.name !== name) return undefined;
  try {
    const monitor = compileMonitor(path, { libraries });
    const stale = files.find((file) => !isCurrent(file, monitor));
    const advice = `it is not what ${path} compiles to. Run "ironkeel compile ${path} --monitor"`;
    if (stale !== undefined) return `The monitor ${stale} is stale: ${advice}.`;
    if (running?.name !== name || isSame(running, monitor)) return undefined;
    return `The system's monitor is stale: ${advice}, and make sure that the system loads the new file.`;
  } catch (error) {
    if (!(error instanceof TlaError)) throw error;
    return `The monitor of ${name} is stale, and the module no longer compiles to one: ${error.message}`;
  }
};
