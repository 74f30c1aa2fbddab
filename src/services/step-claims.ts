/** Reports a request or a timer that breaks one of a service's `ensures` or `transitions`. */
import { thrownAt } from '../platform/text/thrown-at.js';
import { asReloaded } from '../protocol/purity/reloaded.js';
import { equalValues, showValue } from '../refinement/values/index.js';
import type { Violation } from '../spec/check.js';
import { stackOf } from '../spec/error-stack.js';
import type { Request } from './api.js';
import { type Definition, dismissPromise, type Executed, thrownText } from './definition.js';
import { brokenEnsures, claimHolds, verdictOf } from './ensures.js';
import { inheritanceAdvice } from './inherited-invariants.js';

/** The names of the service's claims about steps. */
export const stepClaimsOf = ({ requests, transitions = {} }: Definition): readonly string[] => [
  ...[...requests].flatMap(([tag, { ensures = {} }]) => Object.keys(ensures).map((name) => `${tag} ensures: ${name}`)),
  ...Object.keys(transitions),
];

/** The name of the first of `transitions` that the step breaks. A step that leaves the state equal breaks none. */
export const brokenTransition = (service: Definition, before: unknown, after: unknown): string | undefined => {
  if (before === after) return undefined;
  const broken = Object.entries(service.transitions ?? {}).find(([, claim]) => !claimHolds(claim, before, after));
  return broken === undefined || equalValues(before, after) ? undefined : broken[0];
};

/** Evidence for a broken claim that gave something other than `false`. */
const mistakeIn = (claim: () => unknown): Readonly<Record<string, string>> => {
  try {
    const verdict = claim();
    if (verdict === false) return {};
    const shown = dismissPromise(verdict) ? 'a promise' : showValue(verdict);
    return { error: `the claim returned ${shown}: return true or false` };
  } catch (thrown) {
    const at = thrownAt(stackOf(thrown));
    return { error: `the claim threw ${thrownText(thrown)}`, ...(at && { at }) };
  }
};

type Outcome = Pick<Executed, 'state' | 'reply'>;

/** A step as a leader's claims see it. They may compare by identity, and a request gets a copy of a raw `init`. */
export const asJudged = (
  service: Definition,
  given: unknown,
  { state, reply }: Outcome,
): readonly [unknown, Outcome] => {
  const before = asReloaded(given, { initial: service.init });
  return [before, { state: state === given ? before : state, reply }];
};

/** The claim that the execution of `request` on `state` breaks, if any. */
export const stepViolation = (
  service: Definition,
  state: unknown,
  request: Request,
  outcome: Outcome,
): Violation | undefined => {
  const [before, executed] = asJudged(service, state, outcome);
  const { state: after, reply } = executed;
  const { language, requests, transitions } = service;
  const violation = (rule: string, claim: () => unknown, advice?: string): Violation => ({
    code: 'INVARIANT',
    rule,
    evidence: {
      request: language.lineOf(request),
      reply: showValue(reply),
      before: showValue(before),
      after: showValue(after),
      ...mistakeIn(claim),
      ...(advice && { advice }),
    },
  });
  const ensured = brokenEnsures(service, before, request, executed);
  if (ensured !== undefined) {
    const claim = requests.get(request.tag)?.ensures?.[ensured];
    return violation(
      `${request.tag} ensures: ${ensured}`,
      () => claim && verdictOf(claim, before, language.argumentsOf(request), reply, after),
    );
  }
  const rule = brokenTransition(service, before, after);
  if (rule === undefined) return undefined;
  const transition = transitions?.[rule];
  return violation(rule, () => transition && verdictOf(transition, before, after), inheritanceAdvice(service, rule));
};
