/** Keeps the end of a long trace. It bounds memory, because a busy node writes gigabytes. */
import { inCausalOrder } from './causal-order.js';
import type { TraceStep } from './trace.js';

const weightOf = ({ received, sent }: TraceStep): number => 1 + received.length + sent.length;

class Window {
  readonly #weightMax: number;
  #steps: (TraceStep | undefined)[] = [];
  #first = 0;
  #weight = 0;
  dropped = 0;

  constructor(weightMax: number) {
    this.#weightMax = weightMax;
  }

  get steps(): readonly TraceStep[] {
    return this.#steps.slice(this.#first) as TraceStep[];
  }

  add(step: TraceStep): void {
    this.#steps.push(step);
    this.#weight += weightOf(step);
    while (this.#weight > this.#weightMax && this.#first < this.#steps.length - 1) {
      this.#weight -= weightOf(this.#steps[this.#first] as TraceStep);
      this.#steps[this.#first++] = undefined;
      this.dropped++;
    }
    if (this.#first <= this.#weightMax) return;
    this.#steps = this.#steps.slice(this.#first);
    this.#first = 0;
  }
}

/** Steps in a known order, followed by steps whose place among those of other nodes is unknown. */
export class LastSteps {
  readonly #ordered: Window;
  readonly #byNode = new Map<string, Window>();
  readonly #weightPerNodeMax: number;

  /** Each of the two groups keeps at most `weightMax` steps and packets. */
  constructor(weightMax: number, nodes: number) {
    this.#ordered = new Window(weightMax);
    this.#weightPerNodeMax = weightMax / nodes;
  }

  get dropped(): number {
    return [this.#ordered, ...this.#byNode.values()].reduce((sum, { dropped }) => sum + dropped, 0);
  }

  add(step: TraceStep, isOrdered: boolean): void {
    if (!isOrdered && !this.#byNode.has(step.node)) this.#byNode.set(step.node, new Window(this.#weightPerNodeMax));
    (isOrdered ? this.#ordered : this.#byNode.get(step.node))?.add(step);
  }

  merged(): readonly TraceStep[] {
    return this.#ordered.steps.concat(inCausalOrder([...this.#byNode.values()].flatMap(({ steps }) => steps)));
  }
}
