/**
 * Tests a link's `adopt`. Further monitors adopt a node's state and follow its next steps, beside the node's own
 * monitor, which keeps what it has seen. They change nothing in the node.
 */
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { Transition } from '../host/transition.js';
import type { HostTypes } from '../system-types.js';
import { Monitor, type MonitorLink } from './monitor.js';

/** The code of a refusal that only a monitor makes which has adopted a state. */
export const adoptionRefused = 'ADOPTION_REFUSED';

/** The most host steps that an adopted monitor follows. */
export const trialStepsMax = 128;

const rule = "after the link's adopt, the monitor accepts a correct node's steps";

interface Trial<T extends HostTypes> {
  readonly monitor: Monitor<T>;
  readonly stepsMax: number;
}

/** The node whose steps are followed. */
export interface TrialNode<T extends HostTypes> {
  readonly link: MonitorLink<T>;
  readonly constants: T['constants'];
  readonly me: EndPoint;
  readonly consumes: (step: T['step']) => Packet<T['message']> | undefined;
  /** Receives a sentence about each wrong or missing name in the result of `adopt`. */
  readonly onMistake?: (sentence: string) => void;
}

/** The adopted monitors of one process. */
export class TrialAdoptions<T extends HostTypes> {
  readonly #node: TrialNode<T>;
  readonly #stepsOfNext: (running: number) => number;
  #trials: Trial<T>[] = [];

  /** `stepsOfNext` is asked before each step. It returns how long a new monitor follows the node, or 0 for none. */
  constructor(node: TrialNode<T>, stepsOfNext: (running: number) => number) {
    this.#node = node;
    this.#stepsOfNext = stepsOfNext;
  }

  /** Follows a host step that the node's own monitor, of the incarnation `life`, has accepted. */
  follow(taken: readonly Transition<T>[], life: number | undefined): Check {
    const { link, constants, me, consumes } = this.#node;
    const [first] = taken;
    if (first === undefined) return holds;
    this.#trials = this.#trials.filter(({ monitor, stepsMax }) => monitor.hostSteps < stepsMax);
    const stepsMax = this.#stepsOfNext(this.#trials.length);
    try {
      const from = life === undefined ? undefined : { life };
      const monitor = stepsMax > 0 ? new Monitor(link, constants, me, first.before, from) : undefined;
      if (monitor !== undefined) this.#trials.push({ monitor, stepsMax });
      for (const mistake of monitor?.adoptionMistakes ?? []) this.#node.onMistake?.(mistake);
    } catch (error) {
      return violated(adoptionRefused, rule, { why: `adopt threw ${String(error)}` });
    }
    for (const { monitor } of this.#trials) {
      const verdict = monitor.follow(taken, consumes);
      if (E.isRight(verdict)) continue;
      this.#trials = [];
      const mistakes = monitor.adoptionMistakes.join('; ');
      const evidence = { ...verdict.left.evidence, stepsSinceAdoption: monitor.hostSteps - 1 };
      return violated(adoptionRefused, rule, { ...evidence, ...(mistakes !== '' && { link: mistakes }) });
    }
    return holds;
  }
}
