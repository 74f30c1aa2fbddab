/** How a node of `serve` is to be run, and what it tells who runs it. */

import type * as dgram from 'node:dgram';
import type { Refusal } from '../birth/host.js';
import type { NameOptions } from '../network/names/options.js';
import type { NodeEvents } from '../node/node-events.js';
import type { CheckLevel } from '../node/node-judge.js';
import type { NodeTimes } from '../node/node-times.js';
import type { Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { ReportSource } from './monitoring/report-server.js';

/** How a node is to be run, and what it tells. */
export interface ServeOptions extends NodeEvents {
  readonly me: EndPoint;
  readonly check: CheckLevel;
  /** Another resolver for host names, and a callback for their events. */
  readonly names?: Pick<NameOptions, 'resolve' | 'onEvent'>;
  /** Another dgram module, where datagrams travel otherwise. */
  readonly dgram?: typeof dgram;
  /** Whether the protocol goes on in the host's place once a step of it was refused; else the node stops. */
  readonly understudy?: boolean;
  /** The folder in which the node keeps what it must remember; none for a node in memory. */
  readonly dataDir?: string | undefined;
  /** Whether the node lost its folder, and asks the others to let it in again. */
  readonly join?: boolean;
  /** The folder into which the node writes its journal, if it does. */
  readonly journal?: string | undefined;
  /**
   * Asked once the node's address is its own: that it took part before and has forgotten, and why it then cannot start,
   * in one sentence. It starts all the same where its system lets it in again.
   */
  readonly objection: () => string | undefined | Promise<string | undefined>;
  /**
   * The node cannot take part: it has forgotten, or differs. Called once, and then nothing else is. `mayJoin`: whether
   * the others would let it in with `join`.
   */
  readonly onExcluded: (refusal: Refusal, mayJoin: boolean) => void;
  /**
   * Its folder cannot be written now that it is to take part, and why. Called once; the caller ends the node. Without
   * it `onRefused` is told, as of a disk that fails later.
   */
  readonly onFolderFault?: (why: string) => void;
  /** Nothing but the node's address keeps a second process out of its folder. */
  readonly onUnlocked?: (message: string) => void;
  /** Somebody runs a build that this one does not understand (`TransportOptions.onOtherBuild`). */
  readonly onOtherBuild?: (source: EndPoint, version: number) => void;
  /** The highest protocol version that this node proposes to the cluster; by default that of its build. */
  readonly holdVersion?: number | undefined;
  /** Starts even if the user's code behaves differently from the cluster's, or replays the WAL to another state. */
  readonly acceptChangedCode?: boolean | undefined;
  /** The node starts with such code, because of `acceptChangedCode` or because it is the only member. */
  readonly onCodeChanged?: (message: string) => void;
  /** A version that every member is known to support, so that it needs no agreement. */
  readonly versionMin?: number | undefined;
  /** How much a key-value store may hold on this node (docs/memory.md). By default it follows the heap limit. */
  readonly memoryBytesMax?: number | undefined;
  /** What the node tells monitoring tools. Without it, their requests are dropped. */
  readonly report?: ReportSource;
  /** Where the node counts how long its work takes, if it does. */
  readonly times?: NodeTimes | undefined;
  /** A durable node could not write its state, and why. It goes on, and its records grow until it can. */
  readonly onStateNotWritten: (message: string) => void;
}

/** A first state that the protocol does not start in: the node must not start. */
export class InitViolation extends Error {
  override readonly name = 'InitViolation';
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(violation.rule);
    this.violation = violation;
  }
}
