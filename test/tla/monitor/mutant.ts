/** Makes faulty copies of the monitor's compiler, with which a comparison must fail. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'vitest';
import { directoryWith } from '../specs.js';
import type { Compiler } from './comparison.js';

/** A copy of the built compiler and its tables, with one edit. */
export const mutant = async (file: string, find: string, replacement: string): Promise<Compiler> => {
  // Vitest leaves files under dist to Node.
  const directory = join(directoryWith({ 'package.json': '{ "type": "module" }' }), 'dist');
  const built = new URL('../../../dist/src/tla/monitor/', import.meta.url);
  const scripts = readdirSync(built).filter((name) => name.endsWith('.js'));
  mkdirSync(directory);
  for (const script of [...scripts, '../../refinement/monitor/table.js', '../../refinement/monitor/sequence.js']) {
    const text = readFileSync(new URL(script, built), 'utf8').replaceAll("from '../", `from '${built}../`);
    const isTarget = basename(script, '.js') === file;
    if (isTarget) expect(text).toContain(find);
    writeFileSync(join(directory, basename(script)), isTarget ? text.replace(find, () => replacement) : text);
  }
  const load = (name: string) => import(pathToFileURL(join(directory, name)).href);
  return { ...(await load('table.js')), ...(await load('compile.js')) };
};
