/** The options and the result of a simulated run. */

import type { LinkedSteps } from '../../refinement/cluster/proved-module.js';
import type { CheckKind, Violation } from '../../spec/check.js';
import type { MonitorCoverage } from './checkers/monitor-coverage.js';
import type { ExpensiveCheck } from './drawn-checks.js';
import type { FaultSelection, FaultsFired, PerFault } from './faults/faults.js';
import type { Trigger } from './faults/triggers.js';
import type { Coverage } from './guidance/coverage.js';
import type { Mutation } from './guidance/mutation.js';
import type { Link, LinkCosts } from './links/link.js';
import type { ShownStep } from './shown-step.js';
import type { WithSystemOptions } from './system-options.js';
import type { Patience } from './watchdog.js';

/** A full run has the whole node. A light run has no transport and no disk, and its faults are much denser. */
export type Tier = 'light' | 'full';

/** Options for one run. The real-time limits do not affect a run that finishes. */
export interface RunOptions extends FaultSelection, Patience, WithSystemOptions {
  readonly seed: number;
  /** By default `full`. A seed gives unrelated runs in the two tiers. */
  readonly tier?: 'light' | 'full' | undefined;
  /** Host steps of the whole cluster after which the faults heal. */
  readonly steps: number;
  /** Simulated milliseconds after which the faults heal, if that comes first. */
  readonly simulatedMs?: number | undefined;
  /** Strengths of faults in every run, in place of those that its seed draws. */
  readonly strengths?: Readonly<Partial<PerFault>> | undefined;
  /** Faults that follow events, in addition to those that the system declares. */
  readonly triggers?: readonly Trigger[] | undefined;
  readonly nodes: number | undefined;
  /**
   * Whether the protocol takes over from a host whose step was refused. Otherwise the run ends there. If it is not set,
   * some seeds inject an exception into hosts, and the protocol takes over only after that.
   */
  readonly understudies?: boolean | undefined;
  /** Tests crash recovery at every disk call, instead of at a sample. */
  readonly everyCrashPoint?: boolean | undefined;
  /** Whether the seed draws which expensive checks the run makes. By default, it makes all of them. */
  readonly drawChecks?: boolean | undefined;
  /** The points at which the run diverges from its seed, in step order. A guided campaign chooses them. */
  readonly mutations?: readonly Mutation[] | undefined;
  /** Whether a full run's result has `coverage`. Recording it does not change the run. Light runs ignore this. */
  readonly recordCoverage?: boolean | undefined;
  /** The highest protocol version that the cluster may switch to. By default, the system's current version. */
  readonly holdVersion?: number | undefined;
  /** For a full run: the link between any two machines. By default, links take 1 ms and have no rate or queue. */
  readonly link?: Link | undefined;
  /** Total client requests per simulated second. By default, the system chooses. */
  readonly rate?: number | undefined;
  /**
   * The number of clients. `requests` caps each client's requests before the faults heal. By default, the system
   * chooses both.
   */
  readonly clients?: number | undefined;
  readonly requests?: number | undefined;
}

/** A violation, where it happened, and the steps of that node before it. */
export interface Found extends Violation {
  readonly check: CheckKind;
  readonly seed: number;
  readonly node: string;
  readonly step: number;
  readonly timeMs: number;
  /** For a violation that stops a node: whether nothing of the refused step left it. */
  readonly stoppedBeforeRelease: boolean | undefined;
  readonly trace: readonly ShownStep[];
}

/** The result of one run. */
export interface RunResult {
  readonly seed: number;
  /** Absent for a full run. */
  readonly tier?: 'light';
  /** Host steps of both phases. */
  readonly steps: number;
  readonly stepsChecked: number;
  readonly specSteps: number;
  /** Simulated time of both phases. */
  readonly simulatedMs: number;
  /** Host steps in the liveness phase; 0 if there was none. */
  readonly livenessSteps: number;
  /** Simulated milliseconds in the liveness phase. */
  readonly livenessMs: number;
  readonly faultsFired: FaultsFired;
  /** How often the `reboot` fault struck; absent unless the run may draw it. */
  readonly reboots?: number;
  /** The number of crash recoveries that were tested on copies of the disks. */
  readonly crashPoints: number;
  /** For each expensive check that applies to the system, whether the run made it. */
  readonly checks?: Readonly<Partial<Record<ExpensiveCheck | 'provedModules', boolean>>>;
  /** For each proved TLA+ module that the run was checked against: how many of the protocol steps were checked. */
  readonly linkedSteps?: Readonly<Record<string, LinkedSteps>>;
  readonly reached: Readonly<Record<string, number>>;
  /** Whether each kind of check applied to the run, such as `liveness`. */
  readonly checked?: Readonly<Record<string, boolean>>;
  /**
   * The clients' completed requests, by operation. If they record no operations, `reply` counts the packets to them.
   * Absent without clients.
   */
  readonly completed?: Readonly<Record<string, number>>;
  /** The clients' aborted requests, by operation; absent if there were none. */
  readonly aborted?: Readonly<Record<string, number>>;
  /** How often each action of the protocol was taken. */
  readonly actions?: Readonly<Record<string, number>>;
  /** Present if the system declares a monitor, unless the run's version or steering turns it off. */
  readonly monitor?: MonitorCoverage;
  /** Present if the run had a `link`. */
  readonly linkCosts?: LinkCosts;
  readonly coverage?: Coverage | undefined;
  /** A SHA-256 hash of every step, in order. A light run hashes only a 32-bit checksum of its steps. */
  readonly traceHash: string;
  readonly found: Found | undefined;
  /** The number of nodes on which the protocol had taken over from the host at the end. */
  readonly understudies: number;
  /** The reason, if a check hit its limits without a verdict. */
  readonly inconclusive?: string | undefined;
  /** Whether a step or a check hung. Reproducing that takes another full timeout. */
  readonly endless?: boolean;
}

/** A run passed its deadline, and has no verdict. */
export class OutOfTime extends Error {
  override readonly name = 'OutOfTime';
}
