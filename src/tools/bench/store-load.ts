/** Starts the load that the flags of `ironkeel bench` describe. */

import type { LoadSettings, MeasuredLoad } from '../../define/tools/bench.js';
import { ClosedLoop, requestTimeoutMs } from './closed-loop.js';
import type { LoadClientsOptions, Operation } from './load-clients.js';
import { OpenLoop } from './open-loop.js';
import type { Ending } from './tally.js';

/** Cycles each client through the records, and caches the operation for each record. */
export const inTurns = <R, O>(
  make: (record: number) => Operation<R, O>,
  records: number,
): ((client: number, sequence: number) => Operation<R, O>) => {
  const made: Operation<R, O>[] = [];
  return (client, sequence) => {
    // A prime stride, so that clients do not walk the keys in step.
    const record = (client * 7919 + sequence) % records;
    made[record] ??= make(record);
    return made[record];
  };
};

/** Starts an open loop if a `rate` is set, and otherwise a closed loop. Throws if a socket cannot be opened. */
export const startLoad = <R, O extends Ending>(
  { clients, sockets, bundle, rate, timeoutMs = requestTimeoutMs }: LoadSettings,
  asking: Pick<LoadClientsOptions<R, O>, 'openPort'> & {
    readonly operation: (client: number, sequence: number) => Operation<R, O>;
  },
): Promise<MeasuredLoad> =>
  rate === undefined
    ? ClosedLoop.over<R, O>({ ...asking, clients, sockets, bundle, timeoutMs })
    : OpenLoop.over<R, O>({ ...asking, clients, sockets, rate, timeoutMs });
