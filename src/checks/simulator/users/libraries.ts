/** Client libraries in a simulation. Their programs may end at any time, and the cluster must go on without them. */

import { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { VirtualTime } from '../machine/virtual-time.js';

/** The simulated time by which a library has stopped, if it stops. */
const stopMsMax = 1_000;

/** Schedules `stop` for about a third of `libraries`. It has its own random numbers, so other faults do not change. */
export const stopSomeLibraries = (
  libraries: readonly EndPoint[],
  seed: number,
  time: VirtualTime,
  stop: (library: EndPoint) => void,
): void => {
  const random = new Random((seed ^ 0x4c494252) >>> 0);
  for (const library of libraries)
    if (random.chance(1 / 3)) time.after(random.between(0, stopMsMax), () => stop(library));
};
