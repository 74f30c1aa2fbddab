/** Finds the lemmas that make a module's safety property inductive. docs/prove-a-protocol.md describes the method. */
import { plainViolation, type TlaViolation } from '../../check-file.js';
import { headlineOf, traceLines, violationItf } from '../../model/report.js';
import { placeOf } from '../../syntax/source.js';
import { show } from '../../values/show.js';
import type { TlaProofResult } from '../api.js';
import { verdictFor } from '../prove.js';
import { reportOf, section } from '../report.js';
import { Inference } from './inference.js';
import { OutOfPatience, OutOfTime } from './model/deadline.js';
import { fingerprintOf } from './model/sample.js';
import { valuesIn, violationOf } from './model/trace.js';
import { faultOf, Violated } from './model/walks.js';
import type { World } from './model/world.js';
import { editFile } from './module-text.js';
import type { Verdict } from './prover.js';
import { Stuck, type Transition } from './search/learner.js';
import type { Lemma } from './search/lemma.js';
import { type ProofOptions, Subject } from './subject.js';

export interface InferOptions extends ProofOptions {
  readonly seed: number;
  /** Without a time limit, the CPU time after which the search gives up. */
  readonly patienceSeconds?: number;
  readonly onProgress?: (describe: () => string) => void;
}

export interface InferResult
  extends Pick<TlaProofResult, 'result' | 'reason' | 'assumptions' | 'warnings' | 'obligations' | 'text'> {
  /** TLA+ definitions. They are proved only if the result is `proved`, and then the last one is the whole invariant. */
  readonly lemmas: readonly string[];
  /** The name of the whole invariant, if it is proved. */
  readonly invariant?: string;
  /** A behavior that violates the claim. */
  readonly counterexample?: {
    readonly constants: Readonly<Record<string, string>>;
    readonly states: TlaViolation['trace'];
    /** The text of an ITF file, which `ironkeel view` opens. */
    readonly itf: string;
  };
  /** Puts a proved invariant in the module. Returns false if the file has changed since it was read. */
  readonly write?: () => boolean;
}

const noProof = { assumptions: [], warnings: [], obligations: [], lemmas: [] } as const;

const constantsOf = ({ constants }: World): string[] =>
  Array.from(constants, ([name, value]) => `${name} = ${show(value)}`);

const violatedResult = (violated: Violated, { claim }: Subject, endMs: number): InferResult => {
  const violation = violationOf(violated, endMs);
  const [reason = '', ...excerpt] = headlineOf(violation);
  const lines = [
    ...section('Constants', constantsOf(violated.world)),
    ...traceLines(violation),
    `counterexample: ${reason}`,
    ...excerpt,
  ];
  const counterexample = {
    constants: Object.fromEntries(Array.from(violated.world.constants, ([name, value]) => [name, show(value)])),
    states: plainViolation(violation).trace,
    itf: violationItf(claim.files.root.name.text, violation),
  };
  return { ...noProof, result: 'counterexample', reason, text: lines.join('\n'), counterexample };
};

const transitionLines = ({ before, after }: Transition, broken: readonly string[]): string[] => {
  const { world, state } = before;
  const step = world.stepsFrom(state).find(({ next }) => fingerprintOf(next) === fingerprintOf(after.state));
  const [old = [], changed = []] = [before, after].map((sample) =>
    Array.from(valuesIn(world, sample.state), ([name, value]) => `${name} = ${show(value)}`),
  );
  const fault = step ? faultOf(world, state, step) : world.violatedIn(after.state);
  const goal = typeof fault === 'object' && 'term' in fault ? `${fault.name} (${placeOf(fault.term.span)})` : broken[0];
  const action = step === undefined ? 'a step' : world.steps.describe(state, step.action);
  return [
    ...section('Constants', constantsOf(world)),
    ...section('A state that the lemmas allow', old),
    ...(fault instanceof Error
      ? [`${action} cannot be evaluated there: ${fault.message}`]
      : section(
          `After ${action}, which violates ${goal ?? 'a lemma of the search'}`,
          changed.filter((line) => !old.includes(line)),
        )),
  ];
};

const unfinishedResult = (
  subject: Subject,
  lemmas: readonly Lemma[],
  reason: string,
  details: readonly string[],
): InferResult => {
  const lines = subject.linesOf(subject.wording.definitionsOf(lemmas)).slice(0, -1);
  const text = [...section('Lemmas so far, which are not proved', lines), ...details, `unknown: ${reason}`].join('\n');
  return { ...noProof, result: 'unknown', reason, lemmas: lines, text };
};

const stoppedResult = (subject: Subject, inference: Inference, error: Stuck | OutOfTime): InferResult => {
  const transition = error instanceof Stuck ? error.transition : inference.latest;
  const lemmas = inference.lemmas.filter((lemma) => transition === undefined || lemma.holdsIn(transition.before));
  const broken = subject.wording
    .definitionsOf(lemmas)
    .filter((definition) => transition && definition.lemmas.some((lemma) => !lemma.holdsIn(transition.after)));
  const advice =
    'If that state is unreachable, write a lemma that says why, and add it to --invariant. It may need a ghost variable.';
  const details =
    transition === undefined
      ? []
      : [
          ...transitionLines(
            transition,
            broken.map(({ name }) => name),
          ),
          // At the time limit, the search may not have tried to exclude that state yet.
          ...(error instanceof Stuck ? [advice] : []),
        ];
  const reason =
    error instanceof Stuck
      ? 'no lemma was found that excludes a counterexample to induction'
      : error instanceof OutOfPatience
        ? 'the search does not converge; write a lemma, or pass --time-limit to search for longer'
        : 'the time limit was reached; raise --time-limit';
  return unfinishedResult(subject, lemmas, reason, details);
};

const resultOf = (subject: Subject, { lemmas, proof }: Verdict): InferResult => {
  const { result, reason = '', assumptions, warnings, obligations, text } = proof;
  if (result === 'refused') return { ...noProof, result, reason, warnings, text };
  // The prover's counterexample may start in an unreachable state, so it does not show that the claim is false.
  if (result !== 'proved')
    return unfinishedResult(
      subject,
      lemmas,
      reason.split('\n')[0] ?? '',
      reportOf(proof, `The prover says: ${reason}`).split('\n'),
    );
  const lines = subject.linesOf(subject.wording.definitionsOf(lemmas));
  const { path, text: original } = subject.original;
  return {
    result,
    assumptions,
    warnings,
    obligations,
    lemmas: lines,
    invariant: subject.wording.invariantName,
    text,
    write: () => editFile(path, original, subject.editsFor(lines)),
  };
};

const infer = async (
  path: string,
  { seed, patienceSeconds = 150, onProgress = () => undefined, ...options }: InferOptions,
): Promise<InferResult> => {
  const endMs = performance.now() + (options.timeLimitMs ?? Number.POSITIVE_INFINITY);
  const subject = new Subject(path, options);
  const inference = new Inference(subject, {
    seed,
    endMs,
    onProgress,
    patienceSeconds: Number.isFinite(endMs) ? Number.POSITIVE_INFINITY : patienceSeconds,
  });
  try {
    return resultOf(subject, await inference.run());
  } catch (error) {
    if (error instanceof Violated) return violatedResult(error, subject, endMs);
    if (error instanceof Stuck || error instanceof OutOfTime) return stoppedResult(subject, inference, error);
    throw error;
  }
};

/**
 * Strengthens `invariant` and `safety` of the module in the file `path` until the prover finds them inductive. The
 * result is a `counterexample` only for a behavior that violates one of them.
 */
export const inferInvariant = (path: string, options: InferOptions): Promise<InferResult> =>
  infer(path, options).catch((error: unknown) => {
    const { result, reason = '' } = verdictFor(error);
    return { ...noProof, result, reason, text: `${result}: ${reason}` };
  });
