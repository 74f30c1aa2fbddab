/** How the tests run: `quick` ones on every change, `long` ones, in files of their own, as well before a release. */
import { defineConfig } from 'vitest/config';

// No test speaks TLS, and with this variable each process of Node that they start spends a tenth of a second on it.
delete process.env.NODE_EXTRA_CA_CERTS;

const longTests = 'test/**/*.long.test.ts';

export default defineConfig({
  test: {
    setupFiles: ['test/fixed-seed.ts', 'test/equal-bytes.ts'],
    // Commands that run within a test are those of the built package, as it stands.
    server: { deps: { external: [/\/dist\//] } },
    // Suites own sockets and child processes: no threads.
    pool: 'forks',
    maxWorkers: 2,
    projects: [
      {
        extends: true,
        // The slowest take some seconds, and many times that where eight programs share the two cores. A test that
        // hangs still ends.
        test: {
          name: 'quick',
          include: ['test/**/*.test.ts'],
          exclude: [longTests],
          // Half a second of loading for each file would be a fifth of the whole. So a test ends, closes and restores
          // what it started, opened and replaced: others follow in its process.
          isolate: false,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        extends: true,
        test: { name: 'long', include: [longTests], testTimeout: 600_000, hookTimeout: 600_000 },
      },
    ],
  },
});
