/** The options of `contractSuite`. */
import type { Capability } from '../../define/capabilities.js';

/** One call of a workload. */
export interface ContractRound {
  /** The number of rounds that this cluster's data has seen. */
  readonly round: number;
  /** Runs `ironkeel client WORDS`, and resolves to the `value` of its JSON. Rejects if the command fails. */
  client(...words: readonly string[]): Promise<unknown>;
  /** Runs `ironkeel status`, and resolves to the row of each node. */
  status(): Promise<readonly Readonly<Record<string, unknown>>[]>;
}

/** The cluster that `contractSuite` starts, and what its clients do. */
export interface ContractOptions {
  /** Capabilities to test although the system does not claim them in full. */
  readonly alsoTest?: readonly Capability[];
  /** By default 3. */
  readonly nodes?: number;
  /** A name or a path. By default the application of the system's key-value store. */
  readonly application?: string | undefined;
  readonly parameters?: Readonly<Record<string, number | string>>;
  /** The audit must find at least this many steps of the spec in the journals; by default 0. */
  readonly specStepsMin?: number;
  /**
   * Runs at the start and after each disruption. It must assert that the effects of earlier rounds remain, and then
   * make a change. By default it reads and writes the system's key-value store, or sends the first of its `asks`.
   */
  readonly workload?: (round: ContractRound) => Promise<void>;
}
