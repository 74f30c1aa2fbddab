/** Settings of V8 for a process that simulates. */
import { setFlagsFromString } from 'node:v8';

/** The V8 version of Node 20. The flags were measured only with this version. */
const engineVersion = '11.3.';

/**
 * A simulation has thousands of warm functions and no hot loop. Compiling each with its callees inlined takes more CPU
 * time than the faster code saves. Young-generation garbage collections are too short to benefit from parallel threads.
 */
const flags = ['--no-turbo-inlining', '--no-parallel-scavenge'];

/** Applies the flags to all threads, for the rest of this process. Does nothing on other V8 versions. */
export const tuneEngineForSimulation = (): void => {
  if (process.versions.v8.startsWith(engineVersion)) for (const flag of flags) setFlagsFromString(flag);
};
