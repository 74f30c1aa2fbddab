/**
 * Programs written for the first release compile and run against the built package. The programs in `first-release/`
 * assert what that release did. They are unchanged but for the migration of type parameters in `lock/`.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const { ProcessCluster } = (await import(
  join(root, 'dist/src/harness/processes/process-cluster.js')
)) as typeof import('../../src/harness/processes/process-cluster.js');

/** Runs Node. Resolves to nothing if it succeeds, and otherwise to its output. */
const failureOf = (...words: readonly string[]): Promise<string | undefined> =>
  new Promise((resolve) => {
    execFile(process.execPath, words, { cwd: root, timeout: 300_000 }, (error, stdout) =>
      resolve(error === null ? undefined : `${error.message}\n${stdout}`),
    );
  });

describe('a program written for the first release', () => {
  // Inside the package, so that the programs can import it by its name.
  mkdirSync(join(root, '.ironkeel'), { recursive: true });
  const built = mkdtempSync(join(root, '.ironkeel', 'first-release-'));
  let compilerErrors: string | undefined;

  beforeAll(async () => {
    const compiler = 'node_modules/typescript-7/bin/tsc';
    compilerErrors = await failureOf(compiler, '-p', 'test/api/first-release', '--outDir', built);
  });
  afterAll(() => rmSync(built, { recursive: true }));

  it('compiles', () => {
    expect(compilerErrors).toBeUndefined();
  });

  it.each([
    ['simulates its own lock', 'run-lock.js'],
    ['builds its own session client', 'run-session-client.js'],
    ['uses the deprecated names and calls', 'run-names.js'],
  ])('%s', async (_, program) => {
    expect(await failureOf(join(built, program))).toBeUndefined();
  });

  it('the command line reports that a bare definition needs migrating', async () => {
    const failure = await failureOf('bin/ironkeel.js', 'simulate', join(built, 'lock/index.js'));
    expect(failure).toMatch(/"lockSystem" is a SystemDefinition.*"Migrate type parameters" in docs\/first-release.md/);
  });

  it('talks to running nodes of IronRSM and IronKV', async () => {
    const rsm = await ProcessCluster.start({
      name: 'example',
      nodes: 1,
      system: 'ironrsm',
      application: 'kv',
      check: 'inline',
    });
    try {
      const kv = await ProcessCluster.start({ name: 'store', nodes: 1, system: 'ironkv', check: 'inline' });
      const failure = await failureOf(join(built, 'run-clients.js'), ...rsm.replicas, ...kv.replicas);
      await kv.stop();
      expect(failure).toBeUndefined();
    } finally {
      await rsm.stop();
    }
  });
});
