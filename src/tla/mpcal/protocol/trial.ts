/** Interprets the labels that follow the reading of a request, without effects (shared/rejection.ts). */
import type { Run } from '../interpreter/blocks.js';
import { Choices } from '../shared/choices.js';
import type { ProcessState, Variables } from '../shared/layout.js';
import { reasonFor, trialLabelsMax } from '../shared/rejection.js';
import type { Data } from '../values/data.js';
import type { Machine } from './state.js';

type Labels = Machine['labels'][number];

interface Point extends ProcessState {
  readonly variables: Variables;
}

const after = (labels: Labels, self: Data, from: Point): Point | undefined => {
  const choices = new Choices();
  do {
    const [locals, variables] = [{ ...from.locals }, { ...from.variables }];
    const run: Run = {
      self,
      locals,
      variables,
      cell: false,
      span: undefined,
      target: undefined,
      choose: (count) => choices.choose(count, 0),
      store: ({ kind, name }, value) => {
        (kind === 'local' ? locals : variables)[name] = value;
      },
      read: () => undefined,
      write: () => true,
    };
    const pc = labels.get(from.pc)?.run(run);
    if (typeof pc === 'string') return { pc, locals, variables };
  } while (choices.advance());
  return undefined;
};

/** Why the process cannot evaluate its labels between `start` and its return to the label `reader`, if so. */
export const failureAhead = (labels: Labels, self: Data, reader: string, start: Point): string | undefined => {
  let point: Point | undefined = start;
  for (let count = 0; count < trialLabelsMax && point !== undefined && point.pc !== reader; count++) {
    const { pc } = point;
    try {
      point = after(labels, self, point);
    } catch (error) {
      return reasonFor(error, pc);
    }
  }
  return undefined;
};
