/** The tests that CI repeats on the oldest and the newest Node. The others are plain computation, or cost too much. */

const directories = 'test/{code-changes,network,platform,protocol,quota,scenarios,service,storage,system,text}/**';

/** The files of each tier, as patterns. A test that only some versions of Node run must be listed here. */
export const runtimeTests: Readonly<Record<string, readonly string[]>> = {
  unit: [`${directories}/*.test.ts`],
  source: [`${directories}/*.source.test.ts`],
  smoke: [`${directories}/*.smoke.test.ts`],
  // Before Node 24.12, module hooks run on another thread.
  system: ['test/code-changes/{build-format,recording}.system.test.ts'],
  integration: [
    'test/cli/{bundle,modules}.integration.test.ts',
    'test/cli/serve/v8-flags.integration.test.ts',
    'test/code-changes/bundle.integration.test.ts',
    'test/etcd/api.integration.test.ts',
    'test/network/direct.integration.test.ts',
    'test/platform/exit.integration.test.ts',
    'test/quota/{garbage,sizing}.integration.test.ts',
  ],
};
