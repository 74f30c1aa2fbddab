/** One vitest project per test tier. The file name selects the tier; docs/testing.md says what belongs in each. */
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';

// No test uses TLS, and with this variable set every Node process that a test starts spends 0.1 s loading certificates.
delete process.env.NODE_EXTRA_CA_CERTS;

const root = fileURLToPath(new URL('.', import.meta.url));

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

const noSocketsOrProcesses = ['test/setup/no-sockets-or-processes.ts'];

/** Timeouts only end a test that hangs, so they leave room for a heavily loaded machine. */
const tier = (name: string, timeoutMs: number, setupFiles: string[] = []): TestProjectInlineConfiguration => ({
  extends: true,
  plugins: [builtPackage],
  test: {
    name,
    include: [`test/**/*.${name}.test.ts`],
    globalSetup: ['test/setup/fresh-build.ts'],
    setupFiles,
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
  },
});

/** Unit tests run the source, so they need no build and can replace a module's exports. */
const unit: TestProjectInlineConfiguration = {
  extends: true,
  test: {
    name: 'unit',
    include: ['test/**/*.test.ts'],
    exclude: ['test/**/*.{system,integration,package,campaign}.test.ts'],
    setupFiles: noSocketsOrProcesses,
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
};

export default defineConfig(({ mode }) => {
  // Workers inherit the variable; test/campaign-size.ts reads it.
  if (mode === 'campaign') process.env.IRONKEEL_TEST_SIZE = 'campaign';
  return {
    test: {
      setupFiles: ['test/setup/fixed-seed.ts', 'test/setup/equal-bytes.ts'],
      server: { deps: { external: [/\/dist\//] } },
      // Tests own sockets and child processes, so workers are processes rather than threads.
      pool: 'forks',
      maxWorkers: 2,
      // Loading and warming up the package takes about a second. Without isolation each worker pays that once, so a test
      // must close and restore whatever it opened or replaced.
      isolate: false,
      projects: [
        unit,
        tier('system', 300_000, noSocketsOrProcesses),
        tier('integration', 600_000),
        tier('package', 600_000),
        tier('campaign', 1_800_000),
      ],
    },
  };
});
