/** The errors of the KV service that depend only on the request. */
import { type KeyRange, noLease, type Operation } from '../../api/messages.js';
import { refusals } from './refusal.js';

const isEnum = (value: number, max: number): boolean => value >= 0 && value <= max;

const checkFields = ({ range, put, deleteRange, txn }: Operation, operationsMax: number): void => {
  if (txn) {
    const longest = Math.max(txn.compare.length, txn.success.length, txn.failure.length);
    if (longest > operationsMax) throw refusals.tooManyOperations;
    for (const { key, target, result } of txn.compare) {
      if (key === '') throw refusals.emptyKey;
      if (!isEnum(target, 4) || !isEnum(result, 3)) throw refusals.invalidCompare;
    }
    for (const inner of [...txn.success, ...txn.failure]) checkFields(inner, operationsMax - longest);
    return;
  }
  const request = range ?? put ?? deleteRange;
  if (request === undefined) throw refusals.keyNotFound;
  if (request.key === '') throw refusals.emptyKey;
  if (range && !(isEnum(range.sortOrder, 2) && isEnum(range.sortTarget, 4))) throw refusals.invalidSort;
  if (put?.ignoreValue && put.value.length > 0) throw refusals.valueProvided;
  if (put?.ignoreLease && put.lease !== noLease) throw refusals.leaseProvided;
};

/** The ranges, puts and deletes in all branches of an operation. */
export const flattened = (operation: Operation): readonly Operation[] =>
  operation.txn ? [...operation.txn.success, ...operation.txn.failure].flatMap(flattened) : [operation];

/** In this check, etcd does not treat a zero byte as an open end. */
const covers = ({ key, rangeEnd }: KeyRange, put: string): boolean => put >= key && put < (rangeEnd || `${key}\0`);

const checkOverlaps = (branch: readonly Operation[]): void => {
  for (const [i, one] of branch.entries()) {
    for (const inner of one.txn ? [one.txn.success, one.txn.failure] : []) checkOverlaps(inner);
    for (const key of flattened(one).flatMap(({ put }) => put?.key ?? []))
      for (const [j, other] of branch.entries()) {
        // etcd compares a nested put only with the deletes of earlier nested transactions.
        const seesDeletes = !(one.txn && other.txn && j > i);
        const overlaps = ({ put, deleteRange }: Operation): boolean =>
          put?.key === key || (seesDeletes && deleteRange !== undefined && covers(deleteRange, key));
        if (i !== j && flattened(other).some(overlaps)) throw refusals.duplicateKey;
      }
  }
};

/** Throws a `Refusal` if the request is invalid. */
export const validate = (operation: Operation): void => {
  checkFields(operation, 128);
  checkOverlaps([operation]);
};
