/** One vitest project per test tier. The file name selects the tier; CONTRIBUTING.md says what belongs in each. */
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import type { ProjectConfig } from 'vitest/node';
import { LongestFirst } from './test/setup/longest-first.ts';
import { memoryDirectory } from './test/setup/memory-directory.ts';

// No test needs these certificates, and every Node process that a test starts would spend 0.1 s loading them.
delete process.env.NODE_EXTRA_CA_CERTS;

const root = fileURLToPath(new URL('.', import.meta.url));

// Tests share one code cache and one self-test cache, and leave those of the user alone.
process.env.IRONKEEL_CACHE_DIR = join(root, '.ironkeel', 'cache');

// The tests' clusters are disposable. Tests of `ironkeel init` and of the documents run without this consent.
process.env.IRONKEEL_BOOTSTRAP = 'true';

/**
 * Resolves imports of src and systems to dist, which Node loads by itself. Those tests then run the code that ships,
 * and faster: vitest's transform turns every use of an import into a getter call.
 */
const builtPackage: Plugin = {
  name: 'ironkeel:built-package',
  enforce: 'pre',
  resolveId(specifier, importer) {
    if (importer === undefined || !specifier.startsWith('.')) return undefined;
    const path = relative(root, resolve(dirname(importer), specifier));
    return /^(src|systems)[\\/].*\.js$/.test(path) ? join(root, 'dist', path) : undefined;
  },
};

/** For the tests of every tier at their extended size. */
const campaignTimeoutMs = 2_400_000;

/** Timeouts only end a test that hangs, so they leave room for a heavily loaded machine. */
const optionsOf = (name: string, timeoutMs: number, resources: 'none' | 'sockets and processes'): ProjectConfig => ({
  name,
  include: [`test/**/*.${name}.test.ts`],
  setupFiles: ['test/setup/costs.ts', 'test/setup/fixed-seed.ts', 'test/setup/equal-bytes.ts'].concat(
    resources === 'none' ? 'test/setup/no-sockets-or-processes.ts' : [],
  ),
  server: { deps: { external: [/\/dist\//] } },
  // Tests own sockets and child processes, so workers are processes rather than threads.
  pool: 'forks',
  // Loading and warming up the package takes about a second. Without isolation each worker pays that once, so a test
  // must close and restore whatever it opened or replaced.
  isolate: false,
  testTimeout: timeoutMs,
  hookTimeout: timeoutMs,
  expect: { poll: { timeout: 60_000 } },
});

const unit: ProjectConfig = {
  ...optionsOf('unit', 120_000, 'none'),
  include: ['test/**/*.test.ts'],
  exclude: ['test/**/*.{source,smoke,system,integration,package,campaign}.test.ts'],
};

/** Simulations make much short-lived garbage, and spend a tenth less CPU time with fewer collections on one thread. */
const simulating = (name: string): ProjectConfig => ({
  ...optionsOf(name, 300_000, 'none'),
  execArgv: ['--min-semi-space-size=128', '--max-semi-space-size=128', '--single-threaded-gc'],
});

const onBuild = (options: ProjectConfig): TestProjectInlineConfiguration => ({
  plugins: [builtPackage],
  test: { ...options, globalSetup: ['test/setup/fresh-build.ts', 'test/setup/shared-directory.ts'] },
});

export default defineConfig(({ mode }) => {
  // Workers inherit the variable; test/campaign-size.ts reads it.
  if (mode === 'campaign') process.env.IRONKEEL_TEST_SIZE = 'campaign';
  // Campaigns stay on the disk, whose slower syncs lead to other interleavings.
  const TMPDIR = mode === 'campaign' || process.env.TMPDIR ? undefined : memoryDirectory();
  const env = TMPDIR === undefined ? {} : { TMPDIR };
  const projects = [
    onBuild(unit),
    // These unit tests replace a module's exports, which needs vitest's transform of the source.
    { test: optionsOf('source', 120_000, 'none') },
    onBuild(simulating('smoke')),
    onBuild(simulating('system')),
    onBuild({ ...optionsOf('integration', 600_000, 'sockets and processes'), env }),
    onBuild({ ...optionsOf('package', 600_000, 'sockets and processes'), env }),
    onBuild(optionsOf('campaign', campaignTimeoutMs, 'sockets and processes')),
  ];
  if (mode === 'campaign')
    for (const { test } of projects) Object.assign(test ?? {}, { testTimeout: campaignTimeoutMs });
  return {
    test: {
      maxWorkers: 2,
      sequence: { sequencer: LongestFirst },
      projects,
    },
  };
});
