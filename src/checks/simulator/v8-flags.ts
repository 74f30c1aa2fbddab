/** Settings of V8 for a process that simulates. */
import { setFlagsFromString } from 'node:v8';

/** The version in Node 20, with which they were measured. */
const engineVersion = '11.3.';

/**
 * A simulation has thousands of warm functions and no hot loop. Compiling each with its callees inlined takes more CPU
 * time than the faster code saves. Young collections are too short to share with other threads.
 */
const flags = ['--no-turbo-inlining', '--no-parallel-scavenge'];

/** Applies them to all threads, for the rest of this process. */
export const tuneEngineForSimulation = (): void => {
  if (process.versions.v8.startsWith(engineVersion)) for (const flag of flags) setFlagsFromString(flag);
};
