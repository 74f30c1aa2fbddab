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

interface Writes {
  readonly puts: ReadonlySet<string>;
  readonly deletes: readonly KeyRange[];
}

/** Throws if a branch puts a key twice, or puts and deletes it. Like etcd, it lets an open-ended delete pass. */
const writesOf = (branch: readonly Operation[]): Writes => {
  const puts = new Set<string>();
  const deletes: KeyRange[] = branch.flatMap(({ deleteRange }) => deleteRange ?? []);
  const add = (put: string): void => {
    const isDeleted = deletes.some(({ key, rangeEnd }) =>
      rangeEnd === '' ? key === put : key <= put && put < rangeEnd,
    );
    if (isDeleted || puts.has(put)) throw errors.duplicateKey;
    puts.add(put);
  };
  for (const { txn } of branch) {
    if (txn === undefined) continue;
    const [success, failure] = [writesOf(txn.success), writesOf(txn.failure)];
    for (const key of new Set([...success.puts, ...failure.puts])) add(key);
    deletes.push(...success.deletes, ...failure.deletes);
  }
  for (const { put } of branch) if (put) add(put.key);
  return { puts, deletes };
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
  if (operation.txn) writesOf([operation]);
  return operation;
};

/** The operations of all branches, without the transactions that hold them. */
export const leavesOf = (operation: Operation): readonly Operation[] =>
  operation.txn ? [...operation.txn.success, ...operation.txn.failure].flatMap(leavesOf) : [operation];
