/** Tries out the labels that follow the reading of a request (shared/rejection.ts). */
import { Choices } from '../shared/choices.js';
import { failAssertion } from '../shared/failure.js';
import type { ProcessState, Variables } from '../shared/layout.js';
import { reasonFor, trialLabelsMax } from '../shared/rejection.js';
import { elementsOf } from '../values/contents.js';
import type { Data } from '../values/data.js';
import type { Attempt, CompiledLabel } from './compiled.js';

class Trial implements Attempt<Record<string, Data>, Record<string, Data>> {
  readonly self: Data;
  readonly locals: Record<string, Data>;
  readonly variables: Record<string, Data>;
  readonly fail = failAssertion;
  readonly #choices: Choices;

  constructor({ self, locals, variables }: Start, choices: Choices) {
    this.self = self;
    this.locals = { ...locals };
    this.variables = { ...variables };
    this.#choices = choices;
  }

  read(): undefined {
    return undefined;
  }

  write(): boolean {
    return true;
  }

  either(count: number): number {
    return this.#choices.choose(count, 0);
  }

  pick(set: Data): Data | undefined {
    const elements = elementsOf(set);
    return elements.length === 0 ? undefined : elements[this.either(elements.length)];
  }
}

interface Start {
  readonly self: Data;
  readonly locals: ProcessState['locals'];
  readonly variables: Variables;
}

/** Why the labels from `first` on cannot be evaluated, if so. The trial ends where `labelAt` gives no label. */
export const tryLabels = (
  labelAt: (pc: string) => CompiledLabel | undefined,
  first: string,
  start: Start,
): string | undefined => {
  let [pc, current, choices] = [first, start, new Choices()];
  try {
    for (let count = 0; count < trialLabelsMax;) {
      const run = labelAt(pc);
      if (run === undefined) break;
      const trial = new Trial(current, choices);
      const next = run(trial as unknown as Attempt<never, never>);
      if (next !== undefined) [pc, current, choices, count] = [next, trial, new Choices(), count + 1];
      else if (!choices.advance()) break;
    }
    return undefined;
  } catch (error) {
    // Any other error stops the node if the process really gets there.
    return reasonFor(error, pc);
  }
};
