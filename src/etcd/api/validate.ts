/** Decodes requests of the KV service, with the checks that need no state. */
import { fieldAt } from '../../platform/field.js';
import { errors } from './errors.js';
import {
  compareResults,
  compareTargets,
  deleteRequest,
  type KeyRange,
  noLease,
  type Operation,
  putRequest,
  rangeRequest,
  sortOrders,
  sortTargets,
  type TxnRequest,
  txnRequest,
} from './messages.js';

/** etcd's default for `--max-request-bytes`. */
export const requestBytesMax = 1.5 * 1024 * 1024;

/** etcd's default for `--max-txn-ops`. A nested transaction gets what its parents have left. */
const operationsMax = 128;

/** Nested transactions multiply, so their total is bounded too. An operation is two messages, and a comparison one. */
export const txnMessagesMax = 8192;

const checkTxn = ({ compare, success, failure }: TxnRequest, allowed: number): void => {
  const count = Math.max(compare.length, success.length, failure.length);
  if (count > allowed) throw errors.tooManyOperations;
  for (const { key, target, result } of compare) {
    if (key === '') throw errors.emptyKey;
    if (compareTargets[target] === undefined || compareResults[result] === undefined) throw errors.invalidCompare;
  }
  for (const operation of [...success, ...failure]) {
    let kinds = 0;
    for (const kind in operation) if (fieldAt(operation, kind as keyof Operation) !== undefined) kinds++;
    if (kinds !== 1) throw kinds === 0 ? errors.keyNotFound : errors.malformed;
    check(operation, allowed - count);
  }
};

const check = ({ range, put, deleteRange, txn }: Operation, allowed: number): void => {
  if ((range ?? put ?? deleteRange)?.key === '') throw errors.emptyKey;
  if (put?.ignoreValue && put.value.length > 0) throw errors.valueProvided;
  if (put?.ignoreLease && put.lease !== noLease) throw errors.leaseProvided;
  if (
    range &&
    (sortTargets[range.sortTarget] === undefined || range.sortOrder < 0 || range.sortOrder > sortOrders.descend)
  )
    throw errors.invalidSort;
  if (txn) checkTxn(txn, allowed);
};

/** Sets of the keys that a transaction puts, with one bit for each. */
interface Writes {
  readonly puts: bigint;
  readonly deletes: bigint;
}

/** Those of the ascending `keys` that are in a range. Like etcd, it finds none in an open-ended one. */
const bitsOf = (keys: readonly string[], { key, rangeEnd }: KeyRange): bigint => {
  const below = (bound: string): bigint => {
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((keys[middle] as string) < bound) low = middle + 1;
      else high = middle;
    }
    return (1n << BigInt(low)) - 1n;
  };
  return below(rangeEnd === '' ? `${key}\0` : rangeEnd) & ~below(key);
};

const writesOf = (branch: readonly Operation[], keys: readonly string[]): Writes => {
  let [puts, deletes] = [0n, 0n];
  for (const { deleteRange } of branch) if (deleteRange) deletes |= bitsOf(keys, deleteRange);
  const add = (more: bigint): void => {
    if ((more & (puts | deletes)) !== 0n) throw errors.duplicateKey;
    puts |= more;
  };
  for (const { txn } of branch) {
    if (txn === undefined) continue;
    const [success, failure] = [writesOf(txn.success, keys), writesOf(txn.failure, keys)];
    add(success.puts | failure.puts);
    deletes |= success.deletes | failure.deletes;
  }
  for (const { put } of branch) if (put) add(bitsOf(keys, { key: put.key, rangeEnd: '' }));
  return { puts, deletes };
};

/**
 * Throws if a branch puts a key twice, or puts and deletes it. Comparing each put with each delete would take
 * millions of steps in a nested transaction.
 */
const checkWrites = (operation: Operation): void => {
  const keys = new Set<string>();
  let mayConflict = false;
  for (const { put, deleteRange } of leavesOf(operation)) {
    mayConflict ||= deleteRange !== undefined || (put !== undefined && keys.has(put.key));
    if (put) keys.add(put.key);
  }
  if (mayConflict) writesOf([operation], [...keys].sort());
};

const decoders: Readonly<Record<keyof Operation, (request: Uint8Array) => Operation>> = {
  range: (request) => ({ range: rangeRequest.decode(request) }),
  put: (request) => ({ put: putRequest.decode(request) }),
  deleteRange: (request) => ({ deleteRange: deleteRequest.decode(request) }),
  txn: (request) => ({ txn: txnRequest.decode(request, txnMessagesMax) }),
};

/** The valid operation in `request`. Throws an `EtcdError`. */
export const operationIn = (kind: keyof Operation, request: Uint8Array): Operation => {
  if (request.length > requestBytesMax) throw errors.tooLarge;
  const operation = decoders[kind](request);
  check(operation, operationsMax);
  if (operation.txn) checkWrites(operation);
  return operation;
};

/** The operations of all branches, without the transactions that hold them. */
export const leavesOf = (operation: Operation, leaves: Operation[] = []): readonly Operation[] => {
  if (operation.txn === undefined) leaves.push(operation);
  else for (const inner of [...operation.txn.success, ...operation.txn.failure]) leavesOf(inner, leaves);
  return leaves;
};
