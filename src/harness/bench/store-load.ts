/** What `bench rsm` and `bench kv` have in common: a load on a store of values by key. */
import { ClosedLoop, requestTimeoutMs } from './closed-loop.js';
import type { LoadClientsOptions, Operation } from './load-clients.js';
import type { MeasuredLoad, MeasuredTime } from './measure.js';
import { nodesGiveWay, OpenLoop } from './open-loop.js';
import type { Ending } from './tally.js';
import type { Workload } from './workload.js';

/** A load, as the command line describes it. */
export interface StoreLoad extends MeasuredTime {
  readonly clients: number;
  /** That the clients share; absent: each has its own. */
  readonly sockets?: number | undefined;
  /** The largest datagram of clients and nodes; absent: as on one machine. */
  readonly datagramBytesMax?: number | undefined;
  /** Requests that each client keeps outstanding; not used where there is a rate. */
  readonly bundle: number;
  /** Operations a second, whether or not earlier ones are answered; absent: whoever is answered asks again. */
  readonly rate: number | undefined;
  /** After which a request is given up; absent: after `requestTimeoutMs`. */
  readonly timeoutMs: number | undefined;
  /** What is asked where there is no workload. */
  readonly op: 'get' | 'set';
  readonly workload: Workload | undefined;
  /** Keys that are used; those that are read are there before. */
  readonly records: number;
  readonly valueBytes: number;
}

/** The operations on so many records, in turn. */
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

/** Starts it. Throws where a socket cannot be opened. */
export const startLoad = <R, O extends Ending>(
  { clients, sockets, bundle, rate, timeoutMs = requestTimeoutMs }: StoreLoad,
  asking: Pick<LoadClientsOptions<R, O>, 'openPort'> & {
    readonly operation: (client: number, sequence: number) => Operation<R, O>;
  },
): Promise<MeasuredLoad> =>
  rate === undefined
    ? ClosedLoop.over<R, O>({ ...asking, clients, sockets, bundle, timeoutMs })
    : OpenLoop.over<R, O>({ ...asking, clients, sockets, rate, timeoutMs });

/** How the nodes are started that are to stand such a load. */
export const nodesFor = ({ rate, datagramBytesMax }: StoreLoad) => ({
  datagramBytesMax,
  niceness: rate === undefined ? undefined : nodesGiveWay,
});

/** The load, for the result. */
export const loadFields = ({
  clients,
  sockets,
  datagramBytesMax,
  bundle,
  rate,
  op,
  workload,
  records,
  valueBytes,
}: StoreLoad) => ({
  clients,
  ...(sockets !== undefined && { sockets }),
  ...(datagramBytesMax !== undefined && { datagramBytesMax }),
  ...(rate === undefined ? { bundle } : { rate }),
  ...(workload === undefined ? { op } : { workload }),
  ...{ valueBytes, records },
});
