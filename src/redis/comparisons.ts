/** Writes that first compare a key's value or its digest (IFEQ, IFNE, IFDEQ and IFDNE), with DELEX and DIGEST. */
import type { Budget } from '../key-value/budget.js';
import { equalBytes } from '../spec/bytes.js';
import { lower, textOf, wrongNumber } from './arguments.js';
import { asking, type DependentPlan, type Plan, type Planner } from './plans.js';
import { bulk, errorReply, integer, nil, type Reply } from './resp-reply.js';
import { xxh3 } from './xxh3.js';

const kinds = ['ifeq', 'ifne', 'ifdeq', 'ifdne'] as const;

/** A condition on the value of a key. */
export interface Comparison {
  readonly kind: (typeof kinds)[number];
  readonly operand: Uint8Array;
}

/** Whether an option, in lower case, starts a comparison. */
export const isComparison = (word: string): word is Comparison['kind'] => kinds.some((kind) => kind === word);

const digestLength = 16;

const badDigest = errorReply(`ERR must be exactly ${digestLength} hexadecimal characters`);

/** Hashes nothing once the budget is exceeded, because the caller then drops the result. */
const digestOf = (value: Uint8Array, budget: Budget): string =>
  budget.spend(value.length) ? xxh3(value).toString(16).padStart(digestLength, '0') : '';

/** Whether the comparison holds, or the error. Comparing values is free, because the operand's size bounds the work. */
const holds = ({ kind, operand }: Comparison, value: Uint8Array | null, budget: Budget): boolean | Reply => {
  const wantsEqual = kind === 'ifeq' || kind === 'ifdeq';
  if (value === null) return !wantsEqual;
  if (kind === 'ifeq' || kind === 'ifne') return equalBytes(value, operand) === wantsEqual;
  if (operand.length !== digestLength) return badDigest;
  return (digestOf(value, budget) === textOf(operand).toLowerCase()) === wantsEqual;
};

/** Executes `plan` if the comparison holds. Otherwise the reply is `otherwise`, or the key's value if that is `old`. */
export const compared = (
  key: Uint8Array,
  comparison: Comparison,
  plan: Plan,
  otherwise: Reply | 'old',
): Plan | DependentPlan => {
  // The store itself can check equality, so releasing or renewing a lock takes one request and never conflicts.
  if (comparison.kind === 'ifeq' && otherwise !== 'old')
    return { ...plan, expected: [{ key, value: comparison.operand }], otherwise };
  return {
    reads: [key],
    valuesOnly: true,
    mayExecute: plan.commands,
    decide: ([state], budget) => {
      const value = state?.value ?? null;
      const verdict = holds(comparison, value, budget);
      if (verdict === false) return otherwise === 'old' ? bulk(value) : otherwise;
      return verdict === true ? plan : verdict;
    },
  };
};

const badCondition = errorReply('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');

const readingValue = (
  key: Uint8Array,
  replyTo: (value: Uint8Array | null, budget: Budget) => Reply,
): DependentPlan => ({
  reads: [key],
  valuesOnly: true,
  decide: ([state], budget) => replyTo(state?.value ?? null, budget),
});

/** DELEX. */
export const planDelex: Planner = (args) => {
  const [key, option, operand] = args as [Uint8Array, Uint8Array, Uint8Array];
  const removal = asking({ tag: 'delete', key });
  if (args.length === 1) return removal;
  if (args.length !== 3) return wrongNumber('delex');
  const kind = lower(option);
  if (isComparison(kind)) return compared(key, { kind, operand }, removal, integer(0));
  // Redis looks at the condition only after it has found the key.
  return readingValue(key, (value) => (value === null ? integer(0) : badCondition));
};

/** DIGEST. */
export const planDigest: Planner = ([key]) =>
  readingValue(key as Uint8Array, (value, budget) => (value === null ? nil : bulk(digestOf(value, budget))));
