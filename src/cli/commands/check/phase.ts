/** The result of one phase of `ironkeel check`, and the clock of its budget. */
import type { Counterexample } from '../../../checks/counterexamples/counterexample.js';
import type { Violation } from '../../../spec/check.js';

/** A violation, ready to print. */
export interface Finding {
  /** For JSON: the violation as `simulate` or `explore` reports it. */
  readonly found: Violation & { readonly replay: string };
  readonly headline: string;
  /** The evidence and the trace. */
  readonly lines: readonly string[];
  /** What `--out` saves. */
  readonly counterexample?: Counterexample | undefined;
}

/** What model checking or simulation showed. */
export interface Phase {
  readonly name: 'service test' | 'model checker' | 'episode search' | 'random search' | 'simulator';
  /** How much it did, such as `40 runs`. */
  readonly extent: string;
  /** Details for the report. */
  readonly details?: readonly string[];
  /** The properties that it checked. */
  readonly checked?: readonly string[];
  readonly notCovered?: readonly string[];
  readonly unreachedGoals?: readonly string[];
  /** Absent if the phase does not know the protocol's actions. */
  readonly unreachedActions?: readonly string[] | undefined;
  /** What a pass does not show, although a reader would expect it to, and costs that would surprise. */
  readonly warnings?: readonly string[];
  /** Reasons why the absence of a violation is no pass. */
  readonly doubts?: readonly string[];
  /** Whether a doubt makes the later phases pointless. */
  readonly endsCheck?: boolean;
  readonly finding?: Finding;
  /** The phase could not finish: a sentence, and then further lines. */
  readonly error?: readonly string[];
  /** Its counts, for JSON. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Warnings and doubts that belong to no phase. */
export interface Notes {
  readonly warnings: string[];
  readonly doubts: string[];
}

/**
 * Starts a clock of working time, in milliseconds. It is CPU time, so that a busy machine checks as much as an idle
 * one. It never runs ahead of real time, because V8's compiler threads add CPU time without adding coverage.
 */
export const workClock = (): (() => number) => {
  const [cpu, startMs] = [process.cpuUsage(), performance.now()];
  return () => {
    const { user, system } = process.cpuUsage(cpu);
    return Math.min((user + system) / 1000, performance.now() - startMs);
  };
};

/** A number with thousands separators, and its noun. */
export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;

/** `title: a, b`, or no line if there are no items. */
export const listed = (title: string, items: readonly string[] = [], shownMax = items.length): readonly string[] => {
  const more = items.length > shownMax ? `, and ${items.length - shownMax} more` : '';
  return items.length === 0 ? [] : [`${title}: ${items.slice(0, shownMax).join(', ')}${more}`];
};
