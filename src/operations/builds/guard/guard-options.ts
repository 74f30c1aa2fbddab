/** The options of a node that the check of its code reads. */
import type { EndPoint } from '../../../spec/endpoint.js';

/** A part of `ServeOptions`. */
export interface GuardOptions {
  readonly me: EndPoint;
  /** The data directory. Omit it for an in-memory node. */
  readonly dataDir?: string | undefined;
  /** Whether the node asks to join a running cluster, for example after losing its data directory. */
  readonly join?: boolean;
  /** Whether a durable node resumes, joins or bootstraps, whichever its data directory and its peers call for. */
  readonly autoJoin?: boolean;
  /** The directory for the audit journal. Without it, the node writes none. */
  readonly journal?: string | undefined;
  /** The node can join only after the cluster has switched to its build. */
  readonly onAwaitingSwitch?: (message: string) => void;
  /** Starts even if the user's code behaves differently from the cluster's, or replays the WAL to another state. */
  readonly acceptChangedCode?: boolean | undefined;
  /** The node starts with such code, because of `acceptChangedCode` or because it is the only member. */
  readonly onCodeChanged?: (message: string) => void;
  /** The node cannot store its build, or cannot run sample requests without effects. */
  readonly onCodeUnchecked?: (message: string) => void;
  /** The highest protocol version that this node proposes to the cluster; by default that of its build. */
  readonly holdVersion?: number | undefined;
  /** Lets a service switch to this node's build without the members that do not answer, if a majority does. */
  readonly switchWithMajority?: boolean | undefined;
}
