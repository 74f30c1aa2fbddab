/** Encodes a task of a liveness proof as a problem about one state or one step, and decides it. */
import { argOf, type Operator, type Term, type Variable } from '../../modules/terms.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from '../claim.js';
import { type Decision, decide, type ProofContext } from '../decide.js';
import { closed } from '../encoding/closure.js';
import { Restart, type Shape } from '../encoding/constants.js';
import { type Encoder, type Frame, frameOf, type SymbolicState } from '../encoding/encoder.js';
import { type Path, pathsOf } from '../encoding/paths.js';
import type { Expr } from '../logic/expr.js';
import { encoderFor, type Goal, hypothesesOf, isPossible, type Obligation, type Problem } from '../obligations.js';
import { Refusal } from '../refusal.js';
import { form } from './formulas.js';
import { Plan, type Task } from './plan.js';

/** The action of a task's steps, and what else is known about them. */
const stepOf = ({ spec }: Claim, { action, tail }: Task): { taken: Term[]; known: Term[] } => {
  const known = [...termsOf(tail.steps), ...termsOf(tail.states).map((term) => form('prime', term))];
  if (action === undefined || action === 'Next') return { taken: termsOf(spec.next), known };
  return { taken: [argOf(action, 0)], known: [form('not', form('unchanged', argOf(action, 1))), ...known] };
};

/** The task as a safety claim, in which the evaluator can confirm a counterexample. */
const claimOf = (base: Claim, task: Task): Claim => {
  const { name, tail, goal } = task;
  const { taken, known } = stepOf(base, task);
  return {
    ...base,
    constants: [...base.constants, ...tail.constants],
    assumptions: [...base.assumptions, ...tail.assumptions],
    invariant: [...base.invariant, ...tail.states],
    safety: [{ name, term: goal }],
    spec: { ...base.spec, next: [...taken, ...known].map((term) => ({ name, term })) },
    terms: [...termsBehind([...base.terms, ...termsOf(tail.assumptions), ...taken, ...known, goal])],
  };
};

const goalsOf = (base: Claim, task: Task, encoder: Encoder): Goal[] => {
  const { taken, known } = stepOf(base, task);
  const untyped = new Set<Variable>();
  const paths = (name: string, conjuncts: readonly Term[], before?: SymbolicState): Path[] => {
    const allowsUnassigned = (v: Variable): boolean => (before === undefined ? untyped.add(v) : untyped).has(v);
    const { variables } = base.modules;
    return pathsOf({ encoder, variables, name, conjuncts, allowsUnassigned, ...(before && { before }) }).filter(
      isPossible,
    );
  };
  const extended = (path: Path, terms: readonly Term[], frame: Frame): Path => ({
    ...path,
    guards: [...path.guards, ...terms.map((term) => encoder.formula(closed(term), frame))],
  });
  return paths('the invariant', termsOf(base.invariant)).flatMap((from) => {
    const held = hypothesesOf(from.guards);
    const first = extended(from, termsOf(task.tail.states), frameOf(from.state));
    const facts = first.guards.slice(from.guards.length);
    const goalOn = (path: Path, start: Path | undefined, guards: readonly Expr[], frame: Frame): Goal => ({
      situation: { path, start, held, guards: hypothesesOf(guards) },
      formula: encoder.formula(closed(task.goal), frame),
      own: [],
    });
    if (task.action === undefined) return [goalOn(first, undefined, facts, frameOf(from.state))];
    const isAnyStep = task.action === 'Next';
    return paths(isAnyStep ? 'Next' : 'the fair action', taken, from.state).flatMap((to) => {
      if (isAnyStep && base.variablesIn(task.goal).every((v) => from.state.get(v) === to.state.get(v))) return [];
      const frame = frameOf(from.state, to.state);
      const path = extended(to, known, frame);
      return [goalOn(path, first, [...facts, ...path.guards], frame)];
    });
  });
};

/** The problem of one task, with an obligation for each path. It invalidates all earlier expressions. */
export const problemOfTask = ({ claim: base, shapes: fixed }: Problem, task: Task): Problem => {
  const claim = claimOf(base, task);
  const shapes = new Map<Operator, Shape>(fixed);
  const conjunctIn = ({ safety }: Claim): Conjunct => safety[0] as Conjunct;
  try {
    const encoder = encoderFor(claim, shapes);
    const obligations = goalsOf(base, task, encoder).map(
      (goal): Obligation => ({
        action: task.action === undefined ? 'Invariant' : goal.situation.path.name,
        kind: task.action === undefined ? 'safety' : 'refinement',
        conjunct: conjunctIn(claim),
        conjunctIn,
        goals: [goal],
      }),
    );
    const facts = hypothesesOf(encoder.constants.facts);
    return { claim, encoder, shapes, facts, initial: [], actions: new Map(), obligations };
  } catch (error) {
    if (!(error instanceof Restart)) throw error;
    // A hint such as `Nil + 0` must not add an assumption, which might contradict the others.
    const [{ name }, { depth, sort }] = [...shapes].find(([c, shape]) => fixed.get(c) !== shape) as [Operator, Shape];
    const set = 'SUBSET '.repeat(depth) + { Any: '...', Int: 'Int', Bool: 'BOOLEAN' }[sort];
    throw new Refusal(
      `only the liveness proof shows the structure of ${name}; add ASSUME ${name} \\in ${set}`,
      task.span,
    );
  }
};

/** A decision. If it is about a step that was not proved, `action` names that step. */
export type TaskDecision = Decision & { readonly action?: string | undefined };

/** Decides the task at `index` of the plan. `context` is that of the safety proof. */
export const decideTask = async (context: ProofContext, plan: Plan, index: number): Promise<TaskDecision> => {
  const task = plan.tasks[index] as Task;
  const reload = (): Claim => {
    const copy = context.reload();
    return claimOf(copy, new Plan(copy, copy.liveness as Term).tasks[index] as Task);
  };
  const attempt = async (goal: Term): Promise<TaskDecision> => {
    const problem = problemOfTask(context.problem, { ...task, goal });
    for (const obligation of problem.obligations) {
      const decision = await decide({ ...context, problem, reload }, obligation, obligation.goals[0] as Goal, []);
      if (decision.result !== 'proved') return { ...decision, action: task.action && obligation.action };
    }
    return { result: 'proved' };
  };
  const quick = task.shortcut && (await attempt(task.shortcut));
  return quick !== undefined && quick.result !== 'unknown' ? quick : attempt(task.goal);
};
