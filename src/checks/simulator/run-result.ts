/** What a simulated run is asked for, and what it answers. */
import type { LinkedSteps } from '../../refinement/cluster/proved-module.js';
import type { CheckKind, Violation } from '../../spec/check.js';
import type { ExpensiveCheck } from './drawn-checks.js';
import type { FaultSelection, FaultsFired, PerFault } from './faults/faults.js';
import type { Trigger } from './faults/triggers.js';
import type { Coverage } from './guidance/coverage.js';
import type { Mutation } from './guidance/mutation.js';
import type { ShownStep } from './shown-step.js';
import type { WithSystemOptions } from './system-options.js';
import type { Patience } from './watchdog.js';

/** A full run has the whole node. A light run has no transport and no disk, and its faults are much denser. */
export type Tier = 'light' | 'full';

/** What a run is asked for. How long it may take changes nothing about a run that comes to its end. */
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
  /** Whether the protocol goes on in the place of a host whose step was refused; else the run ends there. */
  readonly understudies?: boolean | undefined;
  /** Whether durable nodes are crashed at every call to their disks, and not at some. */
  readonly everyCrashPoint?: boolean | undefined;
  /** Whether the seed draws which expensive checks the run makes. By default, it makes all of them. */
  readonly drawChecks?: boolean | undefined;
  /** Where the run leaves the run of its seed, in the order of the steps. A guided campaign chooses them. */
  readonly mutations?: readonly Mutation[] | undefined;
  /** Whether the result has `coverage`. That does not change the run. */
  readonly recordCoverage?: boolean | undefined;
  /** The highest protocol version that the cluster may switch to. By default, the system's current version. */
  readonly holdVersion?: number | undefined;
  /** Set for a stored run: the simulation's `workloadVersion` when it was saved. By default, the current one. */
  readonly workloadVersion?: number | undefined;
  /** Requests of all clients together in a simulated second; the system's own choice unless given. */
  readonly rate?: number | undefined;
  /** Clients, and requests of each before the heal, at most; the system's own choice unless given. */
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

/** What a run did. */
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
  /** Host steps from the heal until everything demanded had happened; 0 where no progress was demanded. */
  readonly livenessSteps: number;
  /** Simulated milliseconds of the same. */
  readonly livenessMs: number;
  readonly faultsFired: FaultsFired;
  /** How often the `reboot` fault struck; absent unless the run may draw it. */
  readonly reboots?: number;
  /** Crashes of durable nodes that were tried beside the run, each at a call to the disk. */
  readonly crashPoints: number;
  /** Of the expensive checks that apply to the system, whether the run made each. */
  readonly checks?: Readonly<Partial<Record<ExpensiveCheck | 'provedModules', boolean>>>;
  /** If the run was checked against proved modules, the protocol steps that the link of each covered. */
  readonly linkedSteps?: Readonly<Record<string, LinkedSteps>>;
  readonly reached: Readonly<Record<string, number>>;
  /** Whether each kind of check applied to the run, such as `liveness`. */
  readonly checked?: Readonly<Record<string, boolean>>;
  /**
   * The clients' completed requests, by operation. If they record no operations, `reply` counts the packets to them.
   * Absent without clients.
   */
  readonly completed?: Readonly<Record<string, number>>;
  /** How often each action of the protocol was taken. */
  readonly actions?: Readonly<Record<string, number>>;
  readonly coverage?: Coverage | undefined;
  /** SHA-256 over every step of every node, in order: equal for equal runs. */
  readonly traceHash: string;
  readonly found: Found | undefined;
  /** Nodes in which the protocol acted in the host's place at the end. */
  readonly understudies: number;
  /** Why a check has no answer, where one ran into its limits. */
  readonly inconclusive?: string | undefined;
  /** Whether something in the run did not end: to find that out took long, and does so again. */
  readonly endless?: boolean;
}

/** A run that was given up because its time was over: it has shown nothing. */
export class OutOfTime extends Error {
  override readonly name = 'OutOfTime';
}
