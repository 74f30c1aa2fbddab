/** Starts the command line from the bundle and V8's code cache, where possible (docs/adr/0056-startup-bundle.md). */
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { cacheDirectory } from '../cache-directory.js';
import { type Chunks, LinkedChunks } from './chunks.js';
import { type CacheEntry, readEntry, writeEntry } from './code-cache.js';
import { bundledCommands } from './commands.js';
import type * as Entry from './entry.js';
import { contentDigest, type Manifest, metadataDigest } from './manifest.js';
import { mapStackTraces } from './stack-traces.js';

/** Preloaded code, such as a plant, may patch or import modules. Debuggers and profilers report by file. */
const needsModules =
  /(^|[\s"])(-r\b|--(import|require|(experimental.)?loader|inspect|(cpu.|heap.)?prof|enable.source.maps|frozen))/;

const nodeOptions = (): string => [...process.execArgv, process.env.NODE_OPTIONS].join(' ');

const isWanted = (command: string): boolean => {
  const { IRONKEEL_BUNDLE: choice, IRONKEEL_PLANT: plant, NODE_V8_COVERAGE: coverage } = process.env;
  if (!bundledCommands.includes(command) || choice === 'off' || plant) return false;
  return choice === 'on' || !(coverage || needsModules.test(nodeOptions()));
};

/** A bundle that matches the plain build, and the cache entry of one command. */
interface Verified {
  readonly manifest: Manifest;
  readonly metadata: string;
  readonly key: string;
  readonly cached: CacheEntry | undefined;
}

const verify = (dist: string, command: string, directory: string | undefined): Verified | undefined => {
  try {
    const manifest = JSON.parse(readFileSync(join(dist, 'bundle', 'manifest.json'), 'utf8')) as Manifest;
    const identity = [manifest.digest, dist, command, process.execPath, process.version, process.arch, nodeOptions()];
    const key = createHash('sha256').update(JSON.stringify(identity)).digest('hex');
    const cached = directory === undefined ? undefined : readEntry(directory, key);
    // Taken before the contents are read, so that the next start notices a file that changes in between.
    const metadata = metadataDigest(dist, manifest.files);
    const isCurrent = cached?.metadata === metadata || contentDigest(dist, manifest.files) === manifest.digest;
    return isCurrent ? { manifest, metadata, key, cached } : undefined;
  } catch {
    // A file is missing, so the bundle is incomplete or belongs to another build.
    return undefined;
  }
};

/** The bundled command line of the build in `dist`, or `undefined` if `argv` must run from the plain build. */
export const loadBundle = (dist: string, argv: readonly string[]): Pick<typeof Entry, 'main'> | undefined => {
  const [command = ''] = argv;
  if (!isWanted(command)) return undefined;
  const directory = cacheDirectory('code');
  const verified = verify(dist, command, directory);
  if (verified === undefined) return undefined;

  const { manifest, metadata, key, cached } = verified;
  const filename = join(dist, 'bundle', 'chunks.js');
  const script = new Script(readFileSync(filename, 'latin1'), { filename, cachedData: cached?.code });
  const chunks = new LinkedChunks(realpathSync(dist), script.runInThisContext() as Chunks, manifest.files);
  const covered = new Set(cached?.metadata === metadata && !script.cachedDataRejected ? cached.chunks : []);
  // V8 compiles a function at its first call, so the cache is saved after the code has run.
  const save = (): void => {
    process.off('exit', save);
    const all = new Set([...covered, ...chunks.loaded]);
    if (directory !== undefined && all.size > covered.size)
      writeEntry(directory, key, () => ({ metadata, chunks: [...all], code: script.createCachedData() }));
  };

  const entry = chunks.exportsAt(chunks.urlOf('src/cli/bundle/entry.js')) as typeof Entry;
  mapStackTraces(filename);
  process.on('exit', save);
  entry.onStarted(save);
  return entry;
};
