/** `ironkeel compile --monitor`: chooses the monitor's file, and lists the names that its link needs. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../../../platform/outcome.js';
import type { GeneratedMonitor } from '../../../tla/monitor/compile.js';

const isInTypeScriptProject = (directory: string): boolean => {
  if (existsSync(join(directory, 'tsconfig.json'))) return true;
  const isRoot = existsSync(join(directory, 'package.json')) || dirname(directory) === directory;
  return !isRoot && isInTypeScriptProject(dirname(directory));
};

/** Compiles the module, and returns the path to write it to. An earlier monitor of the module keeps its name. */
export const generateMonitor = async (
  file: string,
  out: string | undefined,
  libraries: readonly string[] | undefined,
): Promise<{ readonly path: string; readonly monitor: GeneratedMonitor }> => {
  const { compileMonitor } = await import('../../../tla/monitor/compile.js');
  const { generatedFrom } = await import('../../../tla/monitor/stale.js');
  const monitor = compileMonitor(file, { libraries });
  const directory = out ?? dirname(file);
  const [earlier] = generatedFrom(monitor.name, directory);
  if (earlier !== undefined) return { path: earlier, monitor };
  const path = join(directory, isInTypeScriptProject(resolve(directory)) ? 'compiled.ts' : 'compiled.mjs');
  if (existsSync(path))
    throw new UsageError(
      `${path} exists, and is not the monitor of ${monitor.name}. Remove it, or choose another --out.`,
    );
  return { path, monitor };
};

/** The command's output. */
export const describeMonitor = (path: string, monitor: GeneratedMonitor): string => {
  const line = (title: string, names: readonly string[]): string => `  ${title}: ${names.join(', ') || 'none'}\n`;
  const constants = Object.entries(monitor.constants).map(([name, use]) => `${name} (${use})`);
  const { outline } = monitor;
  const needed = Object.keys(outline.constants).filter((name) => outline.constants[name]?.default === undefined);
  const read = monitor.channels.filter((name) => outline.channels[name]?.isRead);
  return [
    `Wrote ${path}, the monitor of ${monitor.name}. Its link uses these names:\n`,
    line('constants', constants),
    line('constants without a default', needed),
    line('channels', monitor.channels),
    line('channels that guards read', read),
    line('actions without a packet', monitor.actions),
    line('variables', monitor.variables),
  ].join('');
};
