/** The load that a system brings to `ironkeel bench`. The command line starts the cluster and measures. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { ToolResult } from './answer.js';
import type { ToolContext } from './context.js';

/** A core workload of YCSB, by its letter. */
export type Workload = 'a' | 'b' | 'c' | 'd' | 'e' | 'f';

/** How long a load is measured. */
export interface MeasuredTime {
  readonly seconds: number;
  /** Load before the measurement, which is not counted. */
  readonly warmUpSeconds: number;
}

/** A load, as the flags of `ironkeel bench` describe it. */
export interface LoadSettings extends MeasuredTime {
  readonly clients: number;
  /** The number of sockets that the clients share; by default each client has its own. */
  readonly sockets?: number | undefined;
  /** The largest datagram of clients and nodes; by default 8192. */
  readonly datagramBytesMax?: number | undefined;
  /** Requests that each client keeps in flight. Not used if there is a rate. */
  readonly bundle: number;
  /** Requests a second in an open loop. Without it the loop is closed: each reply triggers the next request. */
  readonly rate: number | undefined;
  /** The timeout of a request; by default 10,000. */
  readonly timeoutMs: number | undefined;
  /** The request to make if there is no workload. */
  readonly op: 'get' | 'set';
  readonly workload: Workload | undefined;
  /** The number of keys in use. A load that reads must write them first. */
  readonly records: number;
  readonly valueBytes: number;
}

/** The measurements between the calls to `measure` and `result`. */
export interface LoadResult {
  readonly seconds: number;
  readonly answered: number;
  readonly errors: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** The number of failed requests, by reason. */
  readonly failures: Readonly<Record<string, number>>;
}

/** A running load. */
export interface MeasuredLoad {
  /** Ends the warm-up and starts counting. */
  measure(): void;
  result(): LoadResult;
  close(): Promise<void>;
}

/** The flags of `ironkeel bench` that only some loads can honor. */
export type LoadFlag = '--op' | '--workload' | '--records' | '--value-bytes' | '--sockets' | '--nodes' | '--keys';

/** A system's benchmark. */
export interface BenchTool {
  /** The cluster size if `--nodes` is not given; by default 3. */
  readonly nodes?: number;
  /** The number of administrator addresses that the load needs; by default none. */
  readonly administrators?: number;
  /** Parameters of the cluster that differ from the system's defaults. */
  readonly parameters?: Readonly<Record<string, number>>;
  /**
   * The optional flags that the load honors. The others are refused, because a flag that was silently ignored would
   * mislabel the result. By default `--nodes` and `--keys`, which the command line applies itself.
   */
  readonly flags?: readonly LoadFlag[];
  /** The value of `--op` if it is not given; by default `set`. */
  readonly op?: 'get' | 'set';
  /** The largest `--bundle` that a client supports. */
  readonly bundleMax?: number;
  /** Starts the load on a running cluster, usually with `startRequests`. */
  start(context: ToolContext, settings: LoadSettings): Promise<MeasuredLoad>;
  /** Further fields of the result. */
  fields?(settings: LoadSettings): Readonly<Record<string, unknown>>;
  /** Measures the cost of the judge without a cluster, for `ironkeel bench judge`. */
  judge?(): Promise<ToolResult>;
  /** How `ironkeel bench compare` labels the system, and which node's Redis gateway it loads (by default the first). */
  readonly gateway?: { readonly label: string; node?(context: ToolContext): Promise<EndPoint> };
}
