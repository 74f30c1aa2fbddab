/** The options and the result of `serve`. */

/** One event of a node's log (docs/observe.md). */
interface LoggedEvent {
  /** Since 1970. */
  readonly timeMs: number;
  readonly level: 'info' | 'warn' | 'error';
  readonly event: string;
  readonly fields: object;
}

/** The options of `serve`. Those without a comment mean the same as the flags of `ironkeel serve`. */
export interface EmbeddedOptions {
  /** The node's ID in the cluster configuration. */
  readonly node: string;
  readonly dataDir?: string;
  readonly inMemory?: boolean;
  readonly forget?: boolean;
  readonly join?: boolean;
  readonly autoJoin?: boolean;
  readonly acceptCopy?: boolean;
  readonly acceptUnlocked?: boolean;
  /** Starts although every user of the machine can read the key file. */
  readonly acceptReadableKey?: boolean;
  /** The node's secret key; by default `ID.key` next to the configuration. */
  readonly keyFile?: string;
  readonly trustNetwork?: boolean;
  readonly holdVersion?: number;
  readonly acceptChangedCode?: boolean;
  readonly acceptUnsafeNetwork?: boolean;
  readonly switchWithMajority?: boolean;
  readonly repair?: boolean;
  readonly monitor?: 'stop' | 'warn' | 'off';
  /** In bytes. The default assumes that the node has the process's heap to itself. */
  readonly maxMemory?: number;
  /** A loopback port, or `ADDRESS:PORT`. */
  readonly metrics?: number | string;
  readonly traceDir?: string;
  /** Gets every log event. Without it, warnings and errors go to standard error. */
  readonly onEvent?: (event: LoggedEvent) => void;
}

/** A node in this process. */
export interface EmbeddedNode {
  /** Resolves once the node has joined its cluster, and rejects if it stops first. */
  readonly ready: Promise<void>;
  /** Resolves once the node has stopped: with the error that stopped it, if any. It never rejects. */
  readonly stopped: Promise<Error | undefined>;
  /** Whether the node believes that it leads. Two nodes can believe so at once, so do not use it as a lock. */
  readonly isLeader: boolean;
  /** Calls back whenever `isLeader` changes, and at first if it is true. Returns the function that unsubscribes. */
  onLeader(listener: (isLeader: boolean) => void): () => void;
  /**
   * Transfers leadership, answers accepted requests, and frees the port and the data directory. May be called again.
   */
  close(): Promise<void>;
}

/** The module that starts nodes. */
export interface Starter {
  start(path: string, options: EmbeddedOptions): Promise<EmbeddedNode>;
}
