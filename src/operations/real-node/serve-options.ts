/** The options and callbacks of a node that `serve` runs. */

import type * as dgram from 'node:dgram';
import type { NameOptions } from '../../network/names/options.js';
import type { Refusal } from '../../node/bootstrap/host.js';
import type { NodeEvents } from '../../node/node-events.js';
import type { CheckLevel } from '../../node/node-judge.js';
import type { MonitorMode } from '../../node/node-monitor.js';
import type { NodeTimes } from '../../node/node-times.js';
import type { RepairDelay } from '../../node/repair-wait.js';
import { type Problem, type ProblemCode, problemText } from '../../platform/problem.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ReportSource } from '../admin/reports/report-server.js';
import type { GuardOptions } from '../builds/guard/code-guard.js';
import type { LimiterEvents } from '../limiter/process-limiter.js';

/** The operator's consent to found a new cluster. */
export interface FoundingConsent {
  /** A waiting node calls it repeatedly. */
  readonly isGiven: () => boolean;
  /** Why the node does not found the cluster, and how to allow it. `canRejoin`: whether `--join` is an alternative. */
  readonly request: (canRejoin: boolean) => string;
}

/** A node's settings and event callbacks. */
export interface ServeOptions extends NodeEvents, GuardOptions, LimiterEvents {
  readonly check: CheckLevel;
  /** Whether the node asks to join a running cluster, for example after losing its data directory. */
  readonly join?: boolean;
  /** Whether a durable node resumes, joins or bootstraps, whichever its data directory and its peers call for. */
  readonly autoJoin?: boolean;
  /** The directory for the audit journal. Without it, the node writes none. */
  readonly journal?: string | undefined;
  /** The highest protocol version that this node proposes to the cluster; by default that of its build. */
  readonly holdVersion?: number | undefined;
  /** Lets a service switch to this node's latest version without the members that do not answer, if a majority does. */
  readonly switchWithMajority?: boolean | undefined;
  /** What the node does if its monitor refuses a step; `stop` by default. Unchecked host code has no monitor. */
  readonly monitor?: MonitorMode | undefined;
  /** Another resolver for host names, and a callback for their events. */
  readonly names?: Pick<NameOptions, 'resolve' | 'onEvent'>;
  /** Replaces `node:dgram`, to send datagrams over another transport. */
  readonly dgram?: typeof dgram;
  /** Whether the protocol takes over after the judge rejects a host step. Otherwise the node stops. */
  readonly understudy?: boolean;
  /**
   * Called once the node has bound its address. Returns an error message if the node was a member before and has lost
   * its state. The node then refuses to start, unless it can rejoin.
   */
  readonly objection: () => string | undefined | Promise<string | undefined>;
  /**
   * Called if the node cannot join, because it has lost its state or its settings differ from the cluster's. No other
   * callback follows. `mayJoin` says whether it could rejoin with `join`.
   */
  readonly onExcluded: (refusal: Refusal, mayJoin: boolean) => void;
  /**
   * Called once if the data directory cannot be written when the node is about to join. The caller must stop the node.
   * By default the error goes to `onRefused`, like a later disk failure.
   */
  readonly onFolderFault?: (why: string) => void;
  /** Gets the code of the reason why the node cannot start, if it has one, before the reason itself is reported. */
  readonly onProblem?: (code: ProblemCode) => void;
  /** The node was removed from its group, or with its group. `onLeft` follows a few seconds later. */
  readonly onRemovedFromGroup?: () => void;
  /** Present if the node would found its cluster, and may do so only with this consent. */
  readonly consent?: FoundingConsent | undefined;
  /** Called when a node that joins a restored cluster begins to fetch the restored state from a member. */
  readonly onCopyingOrigin?: () => void;
  /** Starts from a copied data directory although some peers cannot say whether it is outdated. */
  readonly acceptCopy?: boolean | undefined;
  /** Starts although the data directory cannot be locked. Only the bound address then keeps a second process out. */
  readonly acceptUnlocked?: boolean | undefined;
  /** Called if the node does so. */
  readonly onUnlocked?: (message: string) => void;
  /** Called if a sender runs an incompatible build (`TransportOptions.onOtherBuild`). */
  readonly onOtherBuild?: (source: EndPoint, version: number) => void;
  /** Called when the node begins to ignore `peer`, because its `release` is too old. */
  readonly onOldRelease?: (peer: EndPoint, release: string) => void;
  /** Replaces a state that differed from the other replicas', or whose monitor refused a step, with theirs. */
  readonly repair?: boolean | undefined;
  /** The state differed from the other replicas', and the node waits before it replaces that with theirs. */
  readonly onRepairDelayed?: (delay: RepairDelay) => void;
  /** A version that every member is known to support, so that it needs no agreement. */
  readonly versionMin?: number | undefined;
  /** How much a key-value store may hold on this node (docs/nodes.md). By default it follows the heap limit. */
  readonly memoryBytesMax?: number | undefined;
  /** Produces the node's report for monitoring tools. Without it, their requests are dropped. */
  readonly report?: ReportSource;
  /** Histograms in which the node records its latencies. */
  readonly times?: NodeTimes | undefined;
  /** Called if a checkpoint fails. The node keeps running, and its WAL grows until a checkpoint succeeds. */
  readonly onStateNotWritten: (message: string) => void;
}

/** Thrown if the host's initial state differs from the protocol's. The node must not start. */
export class InitViolation extends Error {
  override readonly name = 'InitViolation';
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(violation.rule);
    this.violation = violation;
  }
}

/** Passes the code of `problem` to `onProblem`, and returns its sentence. */
export const reportedProblem = ({ onProblem }: Pick<ServeOptions, 'onProblem'>, problem: Problem): string => {
  if (typeof problem === 'object') onProblem?.(problem.code);
  return problemText(problem);
};
