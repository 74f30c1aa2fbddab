/** Finds proved liveness claims that are about no behavior. The attempts are short, so they may miss one. */
import type { Term } from '../../modules/terms.js';
import { placeOf } from '../../syntax/source.js';
import { termsOf } from '../claim.js';
import type { Context } from '../counterexample/search.js';
import { decide } from '../decide.js';
import type { Goal } from '../obligations.js';
import { Refusal } from '../refusal.js';
import { stateFactsOf } from './assumptions.js';
import { form, isFair } from './formulas.js';
import type { Plan, Tail, Task } from './plan.js';
import { problemOfTask } from './tasks.js';

const provesQuickly = async (context: Context, tasks: readonly Task[]): Promise<boolean> => {
  try {
    for (const task of tasks) {
      const problem = problemOfTask(context.problem, task);
      for (const obligation of problem.obligations) {
        const { result } = await decide({ ...context, problem }, obligation, obligation.goals[0] as Goal, [], true);
        if (result !== 'proved') return false;
      }
    }
    return true;
  } catch (error) {
    // The proof itself does not need these tasks, so they may be outside the supported language.
    if (error instanceof Refusal) return false;
    throw error;
  }
};

/** Whether the predicate is false initially, and no step makes it true. */
const neverHolds = (context: Context, tail: Tail, predicate: Term): Promise<boolean> => {
  const task = { name: 'the predicate never holds', span: predicate.span, tail };
  return provesQuickly(context, [
    { ...task, goal: form('not', form('and', ...termsOf(context.problem.claim.spec.init), predicate)) },
    { ...task, goal: form('implies', form('prime', predicate), predicate), action: 'Next' },
  ]);
};

/** Returns warnings about impossible premises. Rejects with a `Refusal` if a claim follows from a contradiction. */
export const checkClaims = async (context: Context, { claims, cited }: Plan): Promise<string[]> => {
  const assumed = [...cited].filter(({ term }) => !isFair(term));
  const states = stateFactsOf(assumed.filter(({ term }) => term.kind === 'always')).map((term) => ({ name: '', term }));
  const warnings: string[] = [];
  for (const { span, tail, premise, outcome, control } of claims) {
    if (await neverHolds(context, { ...tail, states }, premise)) {
      warnings.push(`${placeOf(span)}: this claim holds vacuously: no reachable state satisfies its premise`);
      continue;
    }
    // Fairness of actions that Next allows cannot exclude a reachable state. Only other assumptions can.
    if (assumed.length === 0) continue;
    if ((await neverHolds(context, { ...tail, states }, outcome)) || (await provesQuickly(context, control)))
      throw new Refusal(
        `this claim holds only because no behavior satisfies both its premise and the spec; correct the assumption at ${assumed.map(({ term }) => placeOf(term.span)).join(' or ')}`,
        span,
      );
  }
  return warnings;
};
