/** Shrinks the tables of simulated transports, so that evictions happen within a short run. */
import type { TransportSizes } from '../../../network/sizes.js';
import { Random } from '../../../platform/random.js';

/** A seed offset. The sizes have their own random stream, so they do not change the run's other choices. */
const apart = 2 ** 50;

/** The transport's table sizes for this seed. */
export const drawTransportSizes = (seed: number): TransportSizes => {
  const random = new Random(apart + seed);
  const activeMax = random.pick([1, 2, 32]);
  return {
    activeMax,
    outboxesMax: random.pick([1, 4, 16_384]),
    sourcesMax: random.pick([1, 4, 16_384]),
    earlyMax: random.pick([16, 64]),
    lanesMax: random.pick([1, 4, 1024]),
    // Stay above `activeMax`, so that the receiver recognizes retransmissions of the messages still in flight.
    finishedPerSourceMax: random.pick([4 * activeMax, 256]),
    finishedSourcesMax: random.pick([16, 1024]),
    sharesMax: random.pick([16, 1024]),
  };
};
