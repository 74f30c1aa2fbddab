/** Executes the operations of the KV service. An `EtcdError` leaves the draft half changed, so the caller drops it. */
import { errors } from '../api/errors.js';
import {
  type Compare,
  compareResults,
  compareTargets,
  type DeleteRequest,
  deleteResponse,
  headerOnly,
  type KeyValue,
  keyValue,
  noLease,
  type Operation,
  operationFields,
  type PutRequest,
  putResponse,
  type TxnRequest,
  txnResponse,
  txnResponsesField,
} from '../api/messages.js';
import { type Chunks, nested } from '../api/protobuf.js';
import type { Part, Parts } from '../api/slices.js';
import { chargeSearch, deleteKeys, isDeletingIn, settleKey, settleRange } from './deletions.js';
import { liveIn, liveInAll, type Replaced, Revision, replacedAt, storedIn } from './history.js';
import { checkRevision, readRange } from './range.js';
import { alarms, type Draft, type EtcdState } from './state.js';
import type { Budget, Work } from './work.js';

/** Throws if a request that adds data has left the store above its quota. */
export const checkSpace = ({ usedBytes, limitBytes, alarm }: EtcdState): void => {
  if (alarm === alarms.operator || (limitBytes >= 0 && usedBytes > limitBytes)) throw errors.noSpace;
};

const checkLease = ({ leases }: EtcdState, { lease }: PutRequest): void => {
  if (lease !== noLease && !leases.has(lease)) throw errors.leaseNotFound;
};

const checkPrevious = ({ ignoreValue, ignoreLease }: PutRequest, previous: Replaced | undefined): void => {
  if ((ignoreValue || ignoreLease) && previous === undefined) throw errors.keyNotFound;
};

const writePut = (revision: Revision, request: PutRequest, budget: Budget): Chunks => {
  settleKey(revision, request.key);
  const whole = request.ignoreValue || request.prevKv ? revision.draft.live.get(request.key) : undefined;
  const previous = whole ?? replacedAt(revision.draft, request.key);
  checkLease(revision.draft, request);
  checkPrevious(request, previous);
  const value = request.ignoreValue && whole ? whole.value : storedIn(revision.draft, request.value);
  const { lease } = request.ignoreLease && previous ? previous : request;
  revision.put(previous?.key ?? request.key, value, lease, previous);
  checkSpace(revision.draft);
  if (!request.prevKv || whole === undefined) return [];
  budget.reply(whole);
  return [putResponse.encode({ prevKv: whole })];
};

const writeDelete = (revision: Revision, request: DeleteRequest, budget: Budget): Chunks => {
  const parts = settleRange(revision, request) ?? [request];
  const prevKvs: KeyValue[] = [];
  for (const kv of request.prevKv ? liveInAll(revision.draft, parts) : []) {
    budget.reply(kv);
    prevKvs.push(kv);
  }
  return [deleteResponse.encode({ deleted: deleteKeys(revision, request, parts), prevKvs })];
};

const absentKey = keyValue.decode(new Uint8Array());

const satisfies = (kv: KeyValue, compare: Compare): boolean => {
  const target = compareTargets[compare.target] ?? 'version';
  let order: number;
  if (target === 'value') order = Buffer.compare(kv.value, compare.value);
  else order = target === 'lease' ? Number(BigInt(kv.lease) - BigInt(compare.lease)) : kv[target] - compare[target];
  return { '=': order === 0, '>': order > 0, '<': order < 0, '!=': order !== 0 }[compareResults[compare.result] ?? '='];
};

function* allHold(state: EtcdState, compares: readonly Compare[], budget: Budget): Work<boolean> {
  for (const compare of compares) {
    chargeSearch(state, budget);
    if (isDeletingIn(state, compare)) throw errors.deleting;
    let isEmpty = true;
    for (const kv of liveIn(state, compare)) {
      if (!satisfies(kv, compare)) return false;
      isEmpty = false;
      if (budget.visit(compare.value.length)) yield;
    }
    if (isEmpty && (compareTargets[compare.target] === 'value' || !satisfies(absentKey, compare))) return false;
  }
  return true;
}

/** The transactions whose comparisons hold, and the operations that will run. */
interface Plan {
  readonly succeeded: Set<TxnRequest>;
  readonly operations: Operation[];
}

/** As in etcd, nested comparisons also see the state from before the outermost transaction. */
function* addToPlan(plan: Plan, state: EtcdState, txn: TxnRequest, budget: Budget): Work<void> {
  if (yield* allHold(state, txn.compare, budget)) plan.succeeded.add(txn);
  for (const operation of plan.succeeded.has(txn) ? txn.success : txn.failure) {
    if (operation.txn) yield* addToPlan(plan, state, operation.txn, budget);
    else plan.operations.push(operation);
  }
}

function* runTxn(revision: Revision, txn: TxnRequest, plan: Plan, budget: Budget): Work<Parts> {
  const { draft } = revision;
  const succeeded = plan.succeeded.has(txn);
  const chunks: Part[] = [txnResponse.encode({ succeeded })];
  const response = (kind: keyof Operation, body: Parts): Parts => {
    const header = headerOnly.encode({ header: kind === 'txn' ? {} : { revision: draft.revision } });
    return nested(txnResponsesField, nested(operationFields[kind], [header, ...body]));
  };
  // All puts have the same revision, so those without a previous value have the same response.
  let plainPut: Uint8Array | undefined;
  const respond = (kind: keyof Operation, body: Parts): void => {
    if (kind === 'put' && body.length === 0) {
      plainPut ??= Buffer.concat(response(kind, []) as Chunks);
      chunks.push(plainPut);
    } else for (const chunk of response(kind, body)) chunks.push(chunk);
  };
  const branch = succeeded ? txn.success : txn.failure;
  budget.spendOnOperations(branch.length);
  for (const { range, put, deleteRange, txn: inner } of branch) {
    if (range) respond('range', yield* readRange(draft, range, budget, settleRange(revision, range)));
    if (put) respond('put', writePut(revision, put, budget));
    if (deleteRange) respond('deleteRange', writeDelete(revision, deleteRange, budget));
    if (inner) respond('txn', yield* runTxn(revision, inner, plan, budget));
  }
  return chunks;
}

/** Executes a valid operation as at most one revision. Returns its response without the header. */
export function* execute(draft: Draft, operation: Operation, budget: Budget): Work<Parts> {
  const revision = new Revision(draft, draft.revision + 1, 0, budget);
  if (operation.put) return writePut(revision, operation.put, budget);
  if (operation.deleteRange) return writeDelete(revision, operation.deleteRange, budget);
  if (operation.range) {
    checkRevision(draft, operation.range.revision);
    settleRange(revision, operation.range);
    return yield* readRange(draft, operation.range, budget);
  }
  if (operation.txn === undefined) throw errors.malformed;
  const plan: Plan = { succeeded: new Set(), operations: [] };
  yield* addToPlan(plan, draft, operation.txn, budget);
  // This order decides which error a transaction with several mistakes gets.
  for (const { put } of plan.operations) {
    if (put === undefined) continue;
    settleKey(revision, put.key);
    if (put.ignoreValue || put.ignoreLease) checkPrevious(put, draft.live.get(put.key));
    checkLease(draft, put);
  }
  for (const { range } of plan.operations) if (range) checkRevision(draft, range.revision);
  return yield* runTxn(revision, operation.txn, plan, budget);
}
