/**
 * Processes that run with a planted bug: the same command line, with the loader that patches the built code in memory.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { binFile } from '../../platform/package-root.js';

const loader = new URL('../../cli/plants/plant-loader.js', import.meta.url).href;

/** The `node` options and environment that inject the plant `SYSTEM/ID`. */
export const withPlant = (name: string) => ({
  execArgv: ['--import', loader],
  env: { ...process.env, IRONKEEL_PLANT: name },
});

/** Starts `ironkeel ARGS` with the plant `SYSTEM/ID`. The caller ends the process. */
const spawnPlanted = (name: string, args: readonly string[], stdio: 'inherit' | 'pipe'): ChildProcess => {
  const { execArgv, env } = withPlant(name);
  return spawn(process.execPath, [...execArgv, binFile, ...args], {
    stdio: stdio === 'inherit' ? 'inherit' : ['ignore', 'pipe', 'pipe'],
    env,
  });
};

/** Thrown by a command that must be rerun in a process with the plant `SYSTEM/ID`. */
export class PlantNeeded extends Error {
  override readonly name = 'PlantNeeded';
  readonly plant: string;

  constructor(plant: string) {
    super(`the plant ${plant} is needed`);
    this.plant = plant;
  }
}

/** Runs `ironkeel ARGS` with the plant and with inherited stdio. Resolves to its exit code. */
export const runPlanted = (name: string, args: readonly string[]): Promise<number> =>
  new Promise((resolve, reject) => {
    const child = spawnPlanted(name, args, 'inherit');
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 3));
  });
