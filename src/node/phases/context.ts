/** What all phases of a node share: its setup, and the ways in which it stops. */

import type { StepRecord } from '../../host/step/step-io.js';
import type { Problem } from '../../platform/problem.js';
import type { ClusterDescription, SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { E } from '../../spec/prelude.js';
import type { Term } from '../bootstrap/messages.js';
import type { Environment, NodeStorage } from '../environment.js';
import type { NodeListener } from '../node-events.js';
import type { NodeJudge } from '../node-judge.js';

/** The system that a node runs, and its cluster. */
export interface NodeSetup<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly cluster: ClusterDescription;
  /** The settings that all members must share. A data directory has its own copy. */
  readonly terms: readonly Term[];
  readonly judge: NodeJudge<T>;
  /** Whether the protocol takes over after a bug in the host code. Otherwise the node stops. */
  readonly allowsUnderstudy: boolean;
}

/** How one process is started. */
export interface NodeStart<T extends HostTypes> {
  /** Absent for a node in memory. */
  readonly storage: NodeStorage<T> | undefined;
  /** Whether the operator asked for `--join`. */
  readonly joins: boolean;
  /** Whether a durable node without state continues as with `--join` once it knows that its cluster exists. */
  readonly autoJoins?: boolean;
  /** Whether the node is known to have lost its state. It must not help to found a cluster then. */
  readonly hasLostState: boolean;
  /** Why the node may only join a running cluster: its code does not fit the state from which a new one would start. */
  readonly obstacleToFounding?: string | undefined;
  /** Whether the node may enter a running cluster as a new incarnation. */
  readonly mayRejoin: boolean;
  /** Whether the node may take part in a bootstrap by now; by default it may. Until then, it can only rejoin. */
  readonly mayFound?: (() => boolean) | undefined;
  /** The highest protocol version that the node proposes. */
  readonly holdVersion: number | undefined;
  /** A version that every member is known to support, so that it needs no agreement. */
  readonly versionMin?: number | undefined;
  /** For a simulated upgrade: a new cluster starts at version 1, as those of earlier releases did. */
  readonly foundsAtBaseVersion?: boolean;
}

/** A node goes through these in order, and may stop in any. */
export type Phase = 'recovering' | 'entering' | 'running' | 'stopped';

export interface NodeContext<T extends HostTypes> extends NodeSetup<T> {
  readonly environment: Environment<T>;
  readonly listener: NodeListener;
  readonly me: EndPoint;
  /** The nodes in the cluster configuration. */
  readonly contacts: readonly EndPoint[];
  readonly phase: () => Phase;
  readonly isStopped: () => boolean;
  /** The steps that were begun. */
  readonly steps: () => number;
  /** Gives the protocol an input from the node's own runtime, such as a new protocol version. */
  readonly offer: (message: T['message']) => void;
  /** Ends the journals with `reason`, and stops the node. */
  readonly stop: (reason: string) => void;
  /** Reports a violation. The node stops, unless it `goesOn`. */
  readonly refused: (violation: Violation, goesOn?: boolean, steps?: readonly StepRecord<T['action']>[]) => void;
  readonly cannotStart: (why: Problem) => void;
  readonly diskFailed: (error: Pick<Error, 'message'>) => void;
  /** Whether the start goes on after a stage with this result. */
  readonly passed: <A>(result: E.Either<Problem, A>) => result is E.Right<A>;
  /** Runs `work`, and stops the node if that cannot write to the data directory. */
  readonly writing: (work: () => void) => void;
}
