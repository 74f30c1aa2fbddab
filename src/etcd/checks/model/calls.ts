/** The reply that each command and unary call must get, and its comparison with the actual one. */
import { equalValues } from '../../../refinement/values/index.js';
import * as api from '../../api/messages.js';
import { bool, later, list, type Message, message } from '../../api/protobuf.js';
import { keysAt, type SpecStep } from '../../spec.js';
import { announcement, type CommandKind, type CommandReply } from '../../store/commands.js';
import { operate } from './kv.js';
import { Refusal, refusals } from './refusal.js';
import { bytesOfLease, type Model, requireSpace } from './space.js';

/** A command of the log, or a read that a gateway answers from its replica. */
export type CallKind = Exclude<CommandKind, 'date'> | 'range' | 'timeToLive' | 'leases';

/** A response with its revision, or an error if `code` is not 0. */
export type Reply = Omit<CommandReply, 'sequence'>;

/** The model's reply to a call, and the call's effect. */
export interface Expected {
  readonly response: object | Refusal;
  readonly revision: number;
  readonly step?: SpecStep;
  readonly alarm?: Model['alarm'];
}

interface Codec {
  encode(value: object): Uint8Array;
  decode(encoded: Uint8Array): object;
}

const anyResponse = message({
  range: [1, api.rangeResponse],
  put: [2, api.putResponse],
  deleteRange: [3, api.deleteResponse],
  txn: [4, later(() => txnResponse)],
});
const txnResponse: Message<object> = message({
  header: [1, api.responseHeader],
  succeeded: [2, bool],
  responses: [3, list(anyResponse)],
});
const nothing = message({});

/** The request and the response of each call. */
export const codecs: Readonly<Record<CallKind, readonly [request: Codec, response: Codec]>> = {
  range: [api.rangeRequest, api.rangeResponse],
  put: [api.putRequest, api.putResponse],
  deleteRange: [api.deleteRequest, api.deleteResponse],
  txn: [api.txnRequest, txnResponse],
  compact: [api.compactRequest, nothing],
  grant: [api.grantRequest, api.leaseResponse],
  renew: [api.leaseRequest, api.leaseResponse],
  revoke: [api.leaseRequest, nothing],
  timeToLive: [api.leaseRequest, api.leaseResponse],
  leases: [nothing, api.leasesResponse],
  alarm: [api.alarmRequest, api.alarmResponse],
  announce: [announcement, nothing],
  barrier: [nothing, nothing],
  clock: [nothing, nothing],
};

const grant = (model: Model, request: Uint8Array): Partial<Expected> => {
  const { id, ttl: asked } = api.grantRequest.decode(request);
  if (asked > 9e9) throw refusals.ttlTooLarge;
  if (model.spec.leases.some((lease) => lease.id === id)) throw refusals.leaseExists;
  requireSpace(model, bytesOfLease);
  const ttl = Math.max(2, asked);
  return { response: { id, ttl }, step: { tag: 'grant', id, ttlMs: ttl * 1000 } };
};

/** The time that a lease has left, which the spec only bounds. */
type LeftMs = (lease: string) => number;

const onLease = ({ spec }: Model, kind: CallKind, request: Uint8Array, leftMs: LeftMs): Partial<Expected> => {
  const { id, keys: wantsKeys } = api.leaseRequest.decode(request);
  const grantedTtl = (spec.leases.find((lease) => lease.id === id)?.ttlMs ?? 0) / 1000;
  const keys = keysAt(spec, spec.revision).flatMap(({ key, lease }) => (lease === id ? key : []));
  if (kind === 'renew') return { response: { id, ttl: grantedTtl }, step: { tag: kind, id } };
  if (kind === 'revoke') {
    if (grantedTtl === 0) throw refusals.leaseNotFound;
    return { revision: spec.revision + Math.sign(keys.length), step: { tag: kind, id } };
  }
  if (grantedTtl === 0) return { response: { id, ttl: -1 } };
  const ttl = Math.min(grantedTtl, Math.floor(Math.max(0, leftMs(id)) / 1000));
  return { response: { id, ttl, grantedTtl, keys: wantsKeys ? keys : [] } };
};

const outcomeOf = (model: Model, kind: CallKind, request: Uint8Array, leftMs: LeftMs): Partial<Expected> => {
  switch (kind) {
    case 'range':
    case 'put':
    case 'deleteRange':
    case 'txn': {
      const { writes, ...reply } = operate(model, { [kind]: codecs[kind][0].decode(request) });
      return { ...reply, step: { tag: 'write', writes } };
    }
    case 'compact': {
      const { revision } = api.compactRequest.decode(request);
      if (revision > model.spec.revision) throw refusals.futureRevision;
      if (revision <= model.spec.compacted) throw refusals.compacted;
      return { step: { tag: kind, revision } };
    }
    case 'grant':
      return grant(model, request);
    case 'renew':
    case 'revoke':
    case 'timeToLive':
      return onLease(model, kind, request, leftMs);
    case 'leases':
      return { response: { leases: model.spec.leases } };
    case 'alarm': {
      const { action, ...alarm } = api.alarmRequest.decode(request);
      if (action === api.alarmActions.activate) return { response: { alarms: [alarm] }, alarm: 'operator' };
      return { response: { alarms: model.alarm === 'none' ? [] : [alarm] }, alarm: 'none' };
    }
    case 'announce':
    case 'barrier':
    case 'clock':
      return {};
  }
};

/** What a call must return and do in the state `model`. */
export const expectedOf = (model: Model, kind: CallKind, request: Uint8Array, leftMs: LeftMs = () => 0): Expected => {
  const { revision } = model.spec;
  try {
    return { response: {}, revision, ...outcomeOf(model, kind, request, leftMs) };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const raisesAlarm = error === refusals.noSpace && model.alarm === 'none';
    return { response: error, revision, ...(raisesAlarm && { alarm: 'refusedWrite' }) };
  }
};

/** etcd does not specify the order of leases. */
const decoded = (kind: CallKind, body: Uint8Array): object => {
  if (kind !== 'leases') return codecs[kind][1].decode(body);
  return { leases: api.leasesResponse.decode(body).leases.toSorted((a, b) => (a.id < b.id ? -1 : 1)) };
};

const actualForm = (kind: CallKind, { code, details, revision, body }: Reply): object =>
  code === 0 ? { revision, ...decoded(kind, body) } : { code, details };

const expectedForm = (kind: CallKind, { response, revision }: Expected): object =>
  response instanceof Refusal ? { ...response } : { revision, ...decoded(kind, codecs[kind][1].encode(response)) };

/** Whether every field of `reply` is as expected. */
export const isExpected = (kind: CallKind, reply: Reply, expected: Expected): boolean =>
  equalValues(actualForm(kind, reply), expectedForm(kind, expected));

/** A message as JSON, without the fields that have their default value. */
const shown = (value: object): string =>
  JSON.stringify(value, function (this: Record<string, unknown>, name: string, part: unknown) {
    const original = this[name];
    if (original instanceof Uint8Array) return Buffer.from(original).toString('latin1', 0, 40) || undefined;
    return part || undefined;
  });

/** The evidence for a wrong reply. */
export const mismatchOf = (
  kind: CallKind,
  request: Uint8Array,
  reply: Reply,
  expected: Expected,
): Record<string, string> => ({
  request: `${kind} ${shown(codecs[kind][0].decode(request))}`,
  found: shown(actualForm(kind, reply)),
  expected: shown(expectedForm(kind, expected)),
});
