/** The budgets of the requests in a batch (README.md, "Budgets"). */
import { Budget, type Charges, requestBudgetBytes } from '../../key-value/budget.js';

/** The first protocol version in which a request has a budget. */
export const budgetVersion = 8;

/** The first protocol version with the charges `touched`, and with ranges in the `get` commands of a transaction. */
export const touchedChargesVersion = 9;

/** The rules of the budgets of a protocol version. */
export const chargesAt = (version: number): Charges => (version < touchedChargesVersion ? 'whole' : 'touched');

/** A budget for the operations of one request. The quota refuses each of them on its own. */
export const requestBudget = (limitBytes: number, charges: Charges): Budget => new Budget(limitBytes, charges, true);

/** A batch executes in one step. Once its requests have spent this much, each further one gets only the allowance. */
const batchBudgetBytes = 16 * 2 ** 20;

/** Lets ordinary requests pass that share a batch with costly ones. */
const allowanceBytes = 64 * 1024;

/** The limit for the next request of a batch whose earlier requests have spent `spentBytes`. */
export const limitAfter = (spentBytes: number, version: number): number => {
  if (version < budgetVersion) return Infinity;
  return spentBytes < batchBudgetBytes ? requestBudgetBytes : allowanceBytes;
};

/** A new budget with that limit. */
export const budgetAfter = (spentBytes: number, version: number): Budget =>
  requestBudget(limitAfter(spentBytes, version), chargesAt(version));

/** What an answered read counts toward the bytes that end one action. Host and protocol must stop at the same read. */
export const chargeOfRead = (budget: Budget, value: Uint8Array | null, version: number): number =>
  Math.max(version < budgetVersion ? 0 : budget.spentBytes, value?.length ?? 0);

/** Whether the request exceeded a mere allowance. It then counts as lost, and its client's retry gets another batch. */
export const isPostponed = (budget: Budget): boolean => budget.isExceeded && budget.limitBytes < requestBudgetBytes;
