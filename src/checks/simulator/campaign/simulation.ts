/** A type-erased simulation, for use by campaigns, tables and worker threads. */
import type { SystemTypes } from '../../../refinement/system-types.js';
import { type DeclaredLiveness, declaredLiveness } from '../checkers/declared-liveness.js';
import { sureOfTheEnd } from '../endless.js';
import { eventsOf } from '../events.js';
import type { RunOptions, RunResult } from '../run-result.js';
import { type CanaryReport, tryCanaries } from '../self-tests/self-tests.js';
import type { Claims, SimulatedSystem } from '../simulated-system.js';
import { simulate } from '../simulator.js';
import type { Patience } from '../watchdog.js';

/** Runs seeds of one system. A run throws `OutOfTime` if it passes its deadline. */
export interface Simulation {
  readonly run: (options: RunOptions) => Promise<RunResult>;
  /** Runs the checker self-tests. */
  readonly tryCanaries: (patience?: Patience) => Promise<CanaryReport>;
  readonly claims: Claims;
  readonly liveness?: DeclaredLiveness | undefined;
  /** As in `SimulatedSystem`. */
  readonly drawsBulk?: boolean | undefined;
  /** The events that can trigger a fault. */
  readonly events?: readonly string[];
  /** The system's current protocol version; 1 if absent. */
  readonly protocolVersion?: number | undefined;
}

/** The simulation of `system`. */
export const simulationOf = <T extends SystemTypes>(system: SimulatedSystem<T>): Simulation => ({
  run: (options) => sureOfTheEnd((given) => simulate(system, given), options),
  tryCanaries: (patience) => tryCanaries(system, simulate, patience),
  claims: system.claims,
  liveness: declaredLiveness(system),
  drawsBulk: system.drawsBulk,
  events: eventsOf(system),
  protocolVersion: system.definition.versions?.current,
});
