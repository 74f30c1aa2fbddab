/** One vitest project per test tier. The file name selects the tier; docs/testing.md says what belongs in each. */
import { defineConfig } from 'vitest/config';

// No test uses TLS, and with this variable set every Node process that a test starts spends 0.1 s loading certificates.
delete process.env.NODE_EXTRA_CA_CERTS;

const setupFiles = ['test/fixed-seed.ts', 'test/equal-bytes.ts'];

/** Timeouts only end a test that hangs, so they leave room for a heavily loaded machine. */
const tier = (name: string, timeoutMs: number) => ({
  name,
  include: [`test/**/*.${name}.test.ts`],
  testTimeout: timeoutMs,
  hookTimeout: timeoutMs,
});

export default defineConfig({
  test: {
    setupFiles,
    // Commands that run inside a test process load the built package directly.
    server: { deps: { external: [/\/dist\//] } },
    // Tests own sockets and child processes, so workers are processes rather than threads.
    pool: 'forks',
    maxWorkers: 2,
    // Loading the source takes half a second per file. Without isolation a worker loads it once, so each test must
    // close and restore whatever it opened or replaced.
    isolate: false,
    projects: [
      {
        extends: true,
        test: {
          ...tier('unit', 120_000),
          include: ['test/**/*.test.ts'],
          exclude: ['test/**/*.{system,integration,package,campaign}.test.ts'],
        },
      },
      { extends: true, test: tier('system', 300_000) },
      { extends: true, test: { ...tier('integration', 600_000), isolate: true } },
      { extends: true, test: { ...tier('package', 600_000), isolate: true } },
      { extends: true, test: { ...tier('campaign', 1_800_000), isolate: true } },
    ],
  },
});
