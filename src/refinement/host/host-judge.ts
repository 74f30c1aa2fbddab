/**
 * The judge of one node: on every step it runs the protocol from its own state on what the node received, and compares
 * what the protocol sends and reaches with what the host did (docs/reduction.md, "Macro step"; IronFleet, SOSP 2015,
 * section 3.5). It shares nothing mutable with the host.
 */
import { bytesOfStep, StepWindow } from '../../host/journal/journal.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { type Check, holds, ofKind, type Violation, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { HostTypes } from '../system-types.js';
import { ComponentComparison } from './component-comparison.js';
import type { HostRefinement, ServiceCheck } from './host-refinement.js';
import { type Judged, refineStep } from './macro-step.js';
import type { Transition } from './transition.js';

export type { Judged } from './macro-step.js';

/**
 * Steps, and bytes of their messages, of which the judge can say from which state they began: an earlier state keeps
 * alive what was dropped since, and what lives long costs the collector the most.
 */
export const traceStepsMax = 64;

/** Bytes of the messages of those `traceStepsMax` steps, at most. */
export const traceBytesMax = 1 << 16;

/**
 * After so many steps the spec judges one again, although host and protocol agree: both may be wrong, or what they
 * execute.
 */
const serviceStepsMax = 256;

/**
 * How much is compared in a step: what changed and a slice, or everything too (in simulation, where both verdicts must
 * agree).
 */
export type Thoroughness = 'changed' | 'full';

/** Judges the steps of one host, in order. After a violation it must not be asked again. */
export class HostJudge<T extends HostTypes> {
  readonly #refinement: HostRefinement<T>;
  readonly #me: EndPoint;
  readonly #comparison: ComponentComparison<T['host'], T['state']>;
  readonly #thoroughness: Thoroughness;
  readonly #service: ServiceCheck<T> | undefined;
  /** The number of the step from which on the spec has its turn. */
  #serviceFrom = 0;
  /** Steps until its next turn: few at first, since who breaks a rule mostly does so from the beginning. */
  #serviceSteps = 1;
  #state: T['state'];
  #stepsChecked = 0;
  /** The states before the last steps: persistent values, so that keeping them costs what changed. */
  readonly #earlier = new StepWindow<T['state']>(traceStepsMax, traceBytesMax);

  /** With `sharesValues`, host and judge keep one copy of the key-value application's values (docs/reduction.md). */
  constructor(
    refinement: HostRefinement<T>,
    constants: T['constants'],
    me: EndPoint,
    thoroughness: Thoroughness = 'changed',
    service?: ServiceCheck<T>,
    sharesValues = false,
  ) {
    this.#refinement = refinement;
    this.#me = me;
    this.#comparison = new ComponentComparison(refinement.components, sharesValues);
    this.#thoroughness = thoroughness;
    this.#service = service;
    this.#state = refinement.protocol.init(constants, me);
  }

  /** The node goes on from `state`, of a life before; called before the first step. */
  resume(state: T['state']): void {
    this.#state = state;
  }

  /** The protocol's own state: immutable. */
  get state(): T['state'] {
    return this.#state;
  }

  /** Steps that were judged and passed. */
  get stepsChecked(): number {
    return this.#stepsChecked;
  }

  /**
   * For a trace: of the judged steps the last `count` at most (the one that failed included), how many there are and
   * the state before the first of them.
   */
  base(count: number): { readonly steps: number; readonly state: T['state'] } {
    const judged = this.#stepsChecked + 1;
    const steps = Math.max(1, Math.min(count, judged, this.#earlier.size));
    return { steps, state: this.#earlier.last(steps) ?? this.#state };
  }

  /**
   * HostInit: the host's first state abstracts to the protocol's. Also right after a clean stop, as the last
   * comparison.
   */
  compareAll(host: T['host']): Check {
    return this.#comparison.full(host, this.#state);
  }

  /**
   * HostNext: the verdict on one step, with the host as the step left it; `undefined` where the protocol acts in its
   * place, which has no other state. On `Left` nothing of the step may leave the node. Where the spec can tell that the
   * protocol itself is wrong, that is the violation, whatever the host did.
   */
  judge(record: StepRecord<T['action']>, host: T['host'] | undefined): E.Either<Violation, Judged<T>> {
    const before = this.#state;
    this.#earlier.append(before, bytesOfStep(record));
    const taken: Transition<T>[] = [];
    const refined = refineStep(this.#refinement, this.#me, before, record, undefined, taken);
    const after = taken.at(-1)?.after ?? before;
    const agrees = E.isLeft(refined) || host === undefined ? refined : this.#compare(host, record, before, after);
    const asksSpec = this.#thoroughness === 'full' || this.#stepsChecked >= this.#serviceFrom;
    if (E.isLeft(agrees) || host === undefined || asksSpec) {
      const allowed = this.#allowed(taken);
      if (E.isLeft(allowed)) return allowed;
    }
    if (E.isLeft(agrees)) return agrees;
    this.#state = after;
    this.#stepsChecked++;
    return refined;
  }

  /**
   * The verdict on a step that the protocol took itself, in the place of a host: only the spec can have something
   * against it. `taken`: its protocol steps, in order.
   */
  judgeOwn(record: StepRecord<T['action']>, taken: readonly Transition<T>[]): Check {
    this.#earlier.append(this.#state, bytesOfStep(record));
    const allowed = this.#allowed(taken);
    if (E.isLeft(allowed)) return allowed;
    this.#state = taken.at(-1)?.after ?? this.#state;
    this.#stepsChecked++;
    return holds;
  }

  #allowed(taken: readonly Transition<T>[]): Check {
    if (this.#service === undefined) return holds;
    for (const transition of taken) {
      const check = this.#service(transition);
      if (check === undefined) continue;
      if (E.isLeft(check)) return ofKind('REF', check);
      this.#serviceFrom = this.#stepsChecked + this.#serviceSteps;
      this.#serviceSteps = Math.min(2 * this.#serviceSteps, serviceStepsMax);
    }
    return holds;
  }

  #compare(host: T['host'], record: StepRecord<T['action']>, before: T['state'], after: T['state']): Check {
    const changed = this.#comparison.changed(host, record.touches, before, after);
    if (this.#thoroughness === 'changed' || E.isLeft(changed)) return changed;
    const full = this.#comparison.full(host, after);
    if (E.isRight(full)) return full;
    return violated('UNDECLARED_CHANGE', 'a host declares what it changes', full.left.evidence);
  }
}
