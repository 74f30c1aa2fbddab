/** A trial: a range of seeds, simulated in a child process that has a plant's patches applied. */

import { fork } from 'node:child_process';
import type { Hunt, Patch } from '../../../checks/plants/plant.js';
import type { Steering } from '../../../checks/simulator/steering.js';
import type { System } from '../../../define/define-system.js';
import type { CheckKind } from '../../../spec/check.js';

/** What a recorded seed needs besides its number. */
export interface SeedScope {
  /** Absent for a full run. The seed of a light run also decides its length. */
  readonly tier?: 'light' | undefined;
}

/** Finds systems by name. A trial imports it in its own process, after the patches are registered. */
export interface SystemRegistry {
  systemNamed(name: string): Promise<System>;
}

/** What a trial runs. Without `cpuSecondsMax`, its result does not depend on the speed of the machine. */
export interface Trial {
  /** The URL of a module that is a `SystemRegistry`. */
  readonly registry: string;
  /** The system's name or module. */
  readonly system: string;
  readonly patches: readonly Patch[];
  readonly hunt: Hunt;
  readonly steering: Steering;
  /** The first seed. */
  readonly seed: number;
  readonly runs: number;
  /** No further run starts once the process has used this much CPU time. */
  readonly cpuSecondsMax?: number;
  /** By default, everything that exists now. */
  readonly scope?: SeedScope | undefined;
  /** Whether each seed draws its expensive checks, as in `ironkeel simulate`. By default, every run makes all. */
  readonly drawChecks?: boolean;
  /** Whether later seeds are replaced by mutations of earlier runs. Such a catch cannot be recorded as a seed. */
  readonly guided?: boolean;
  /** The checks that should report the plant. A run in which another one does is repeated with every check. */
  readonly expected?: readonly CheckKind[];
  /** When the checkers' self-tests run: before the seeds, only if no seed violates anything, or never. */
  readonly selfTests: 'first' | 'last' | 'never';
  /** Whether a violation must have a trace that replays. The trial fails otherwise. */
  readonly checksTrace?: boolean | undefined;
  /** Look for a short run that one of these checks reports. By default the first violation ends the trial. */
  readonly cheapestOf?: readonly CheckKind[];
}

/** A violation that a trial found. */
export interface Catch {
  readonly seed: number;
  /** Host steps of that run, which stand for the cost of replaying it. */
  readonly steps: number;
  readonly scope: SeedScope;
  readonly check: CheckKind;
  readonly rule: string;
  readonly stoppedBeforeRelease: boolean | undefined;
}

/** What the checks reported. */
export interface TrialResult {
  readonly runs: number;
  readonly steps: number;
  readonly found: Catch | undefined;
  /** A self-test showed that some checker does not report what it should. */
  readonly selfTestFailed: boolean;
  /** The CPU time of the whole process at the end of the last run. */
  readonly cpuSeconds?: number;
}

/** A trial that crashed, or whose patches do not apply, has shown nothing. */
export type TrialAnswer = TrialResult | { readonly failure: string };

/** Whether one of the checks reported the violation, and did so before any packet of the step left the node. */
export const isCaughtBy = (checks: readonly CheckKind[], found: Catch | undefined): boolean =>
  found !== undefined && checks.includes(found.check) && found.stoppedBeforeRelease !== false;

/** The line of a crashed process's output that says what went wrong; Node prints the location first. */
const errorIn = (output: string): string | undefined => {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  return lines.find((line) => /error\b.*:/i.test(line)) ?? lines[0];
};

/** Runs the trial in a new process. */
export const tryInChild = (trial: Trial): Promise<TrialAnswer> =>
  new Promise((resolve) => {
    const child = fork(new URL('./trial-process.js', import.meta.url), {
      execPath: process.execPath,
      // A single run ends before the optimizing compiler has paid for itself.
      execArgv: trial.runs === 1 ? ['--no-opt'] : [],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let answer: TrialAnswer | undefined;
    let output = '';
    child.stderr?.on('data', (data: Buffer) => {
      output += data.toString();
    });
    child.once('message', (message: TrialAnswer) => {
      answer = message;
    });
    child.on('error', (error) => resolve({ failure: error.message }));
    child.once('close', (code, signal) =>
      resolve(answer ?? { failure: errorIn(output) ?? `the process exited with ${signal ?? `exit code ${code}`}` }),
    );
    child.send(trial);
  });
