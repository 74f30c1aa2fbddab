/**
 * Remembers which builds have passed the checkers' self-tests. A build is identified by the content of the modules that
 * this thread has loaded, so the key covers a user's system, its dependencies and a plant's patches.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { digestOfFilesRead } from '../../../platform/text/file.js';
import type { CanaryReport } from '../self-tests/self-tests.js';
import type { Patience } from '../watchdog.js';
import type { Simulation } from './simulation.js';

/** The location and key of cached self-test results. */
export interface SelfTestCache {
  readonly directory: string;
  /** A JSON value that identifies the simulation within the loaded code, such as the system's name. */
  readonly subject: unknown;
}

/** The result of the self-tests. */
export interface SelfTestReport extends CanaryReport {
  /** Whether they were skipped, because this build has passed them before. */
  readonly cached: boolean;
}

const entryAgeMsMax = 30 * 24 * 3_600_000;
const entryName = /^[0-9a-f]{64}$/;

/** The SHA-256 hash of every ES module of this thread, as V8 compiled it: after all patches and transforms. */
const esModuleHashes = async (): Promise<readonly string[]> => {
  const { Session } = await import('node:inspector');
  const session = new Session();
  const hashes = new Set<string>();
  session.on('Debugger.scriptParsed', ({ params: { isModule, hash } }) => {
    if (isModule === true) hashes.add(hash);
  });
  session.connect();
  // A session in the inspected thread is served synchronously.
  session.post('Debugger.enable');
  session.post('Debugger.disable');
  session.disconnect();
  return [...hashes].sort();
};

/**
 * Hashes the files in the `require` cache. The inspector cannot list them reliably: V8 never compiles a JSON module,
 * and may already have garbage-collected a CommonJS script.
 */
const commonJsHashes = (): readonly string[] =>
  Object.keys(createRequire(import.meta.url).cache)
    .map((path) => createHash('sha256').update(readFileSync(path)).digest('hex'))
    .sort();

/** `undefined` if the code cannot be identified, as in a build of Node without the inspector. */
const keyOf = async (subject: unknown): Promise<string | undefined> => {
  try {
    const hashes = await esModuleHashes();
    if (hashes.length === 0) return undefined;
    return createHash('sha256')
      .update(JSON.stringify([process.version, subject, hashes, commonJsHashes(), digestOfFilesRead()]))
      .digest('hex');
  } catch {
    return undefined;
  }
};

const remember = (directory: string, key: string): void => {
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, key), '');
    for (const name of readdirSync(directory)) {
      const path = join(directory, name);
      if (entryName.test(name) && Date.now() - statSync(path).mtimeMs > entryAgeMsMax) rmSync(path);
    }
  } catch {
    // Without a cache, the next campaign only runs the self-tests again.
  }
};

/** Runs the self-tests, unless `cache` says that this build has passed them. Only a complete pass is remembered. */
export const runSelfTests = async (
  simulation: Simulation,
  patience: Patience,
  cache: SelfTestCache | undefined,
): Promise<SelfTestReport> => {
  const key = cache && (await keyOf(cache.subject));
  if (cache !== undefined && key !== undefined && existsSync(join(cache.directory, key)))
    return { silent: [], untried: [], violating: undefined, cached: true };
  const report = await simulation.tryCanaries(patience);
  const hasPassed = report.silent.length === 0 && report.untried.length === 0 && report.violating === undefined;
  if (cache !== undefined && key !== undefined && hasPassed) remember(cache.directory, key);
  return { ...report, cached: false };
};
