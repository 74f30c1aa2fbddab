/** The messages of etcd's v3 API that the gateway serves, by their field numbers. */
import {
  bool,
  bytes,
  type Decoded,
  enumOf,
  id,
  int,
  key,
  later,
  list,
  type Message,
  message,
  text,
  unsignedId,
} from './protobuf.js';

/** The lease ID of a key that has no lease. */
export const noLease = '0';

/** The header of a response. */
export const responseHeader = message({
  clusterId: [1, id],
  memberId: [2, id],
  revision: [3, int],
  term: [4, int, 'raft_term'],
});
/** Its field number in every response. */
export const headerField = 1;

/** The first field of every response. */
export const header = [headerField, responseHeader] as const;

/** A message without fields. */
export const empty = message({});

/** A response without further fields. */
export const headerOnly = message({ header });

/** One version of a key. */
export const keyValue = message({
  key: [1, key],
  createRevision: [2, int],
  modRevision: [3, int],
  version: [4, int],
  value: [5, bytes],
  lease: [6, id],
});
/** A decoded `keyValue`. */
export type KeyValue = Decoded<typeof keyValue>;

/** One key if `rangeEnd` is empty, all keys from `key` on if it is a zero byte, and otherwise `[key, rangeEnd)`. */
export interface KeyRange {
  readonly key: string;
  readonly rangeEnd: string;
}

/** The values of `sortOrder`. */
export const sortOrders = { none: 0, ascend: 1, descend: 2 } as const;
/** The field that each value of `sortTarget` names. */
export const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;

/** The request of KV.Range. */
export const rangeRequest = message({
  key: [1, key],
  rangeEnd: [2, key],
  limit: [3, int],
  revision: [4, int],
  sortOrder: [5, enumOf('NONE', 'ASCEND', 'DESCEND')],
  sortTarget: [6, enumOf('KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE')],
  serializable: [7, bool],
  keysOnly: [8, bool],
  countOnly: [9, bool],
  minModRevision: [10, int],
  maxModRevision: [11, int],
  minCreateRevision: [12, int],
  maxCreateRevision: [13, int],
});
/** A decoded `rangeRequest`. */
export type RangeRequest = Decoded<typeof rangeRequest>;
/** The response of KV.Range. */
export const rangeResponse = message({ header, kvs: [2, list(keyValue)], more: [3, bool], count: [4, int] });
/** The only field of a response of KV.RangeStream, which is a part of a `rangeResponse`. */
export const rangeStreamField = 1;

/** The request of KV.Put. */
export const putRequest = message({
  key: [1, key],
  value: [2, bytes],
  lease: [3, id],
  prevKv: [4, bool],
  ignoreValue: [5, bool],
  ignoreLease: [6, bool],
});
/** A decoded `putRequest`. */
export type PutRequest = Decoded<typeof putRequest>;
/** The response of KV.Put. */
export const putResponse = message({ header, prevKv: [2, keyValue] });

/** The request of KV.DeleteRange. */
export const deleteRequest = message({ key: [1, key], rangeEnd: [2, key], prevKv: [3, bool] });
/** A decoded `deleteRequest`. */
export type DeleteRequest = Decoded<typeof deleteRequest>;
/** The response of KV.DeleteRange. */
export const deleteResponse = message({ header, deleted: [2, int], prevKvs: [3, list(keyValue)] });

/** The operator that each value of a comparison's `result` names. */
export const compareResults = ['=', '>', '<', '!='] as const;
/** The field that each value of a comparison's `target` names. */
export const compareTargets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;

const compare = message({
  result: [1, enumOf('EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL')],
  target: [2, enumOf('VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE')],
  key: [3, key],
  version: [4, int],
  createRevision: [5, int],
  modRevision: [6, int],
  value: [7, bytes],
  lease: [8, id],
  rangeEnd: [64, key],
});
/** A condition of a transaction. */
export type Compare = Decoded<typeof compare>;

/** An operation of a transaction. A valid one has exactly one field. */
export interface Operation {
  readonly range?: RangeRequest | undefined;
  readonly put?: PutRequest | undefined;
  readonly deleteRange?: DeleteRequest | undefined;
  readonly txn?: TxnRequest | undefined;
}

/** A decoded `txnRequest`. */
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

/** The field numbers of an operation, and of its response. */
export const operationFields = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;

const operation: Message<Operation> = message<Required<Operation>>({
  range: [operationFields.range, rangeRequest, 'request_range'],
  put: [operationFields.put, putRequest, 'request_put'],
  deleteRange: [operationFields.deleteRange, deleteRequest, 'request_delete_range'],
  txn: [operationFields.txn, later(() => txnRequest), 'request_txn'],
});

/** The request of KV.Txn. */
export const txnRequest: Message<TxnRequest> = message({
  compare: [1, list(compare)],
  success: [2, list(operation)],
  failure: [3, list(operation)],
});
/** The response of KV.Txn, without the responses of its operations. */
export const txnResponse = message({ header, succeeded: [2, bool] });
/** The field number of those responses. */
export const txnResponsesField = 3;

const operationResponse = message({
  responseRange: [operationFields.range, rangeResponse],
  responsePut: [operationFields.put, putResponse],
  responseDeleteRange: [operationFields.deleteRange, deleteResponse],
  responseTxn: [operationFields.txn, later((): Message<object> => wholeTxnResponse)],
});
/** The response of KV.Txn with those responses. */
export const wholeTxnResponse: Message<object> = message<Record<string, unknown>>({
  header,
  succeeded: [2, bool],
  responses: [txnResponsesField, list(operationResponse)],
});

/** The request of KV.Compact. */
export const compactRequest = message({ revision: [1, int] });

const watchCreate = message({
  key: [1, key],
  rangeEnd: [2, key],
  startRevision: [3, int],
  progressNotify: [4, bool],
  filters: [5, list(enumOf('NOPUT', 'NODELETE'))],
  prevKv: [6, bool],
  watchId: [7, id],
  fragment: [8, bool],
});
/** The options of a watch. */
export type WatchCreate = Decoded<typeof watchCreate>;

/** A request on a Watch stream. */
export const watchRequest = message({
  create: [1, watchCreate, 'create_request'],
  cancel: [2, message({ watchId: [1, id] }), 'cancel_request'],
  progress: [3, empty, 'progress_request'],
});
/** A decoded `watchRequest`. */
export type WatchRequest = Decoded<typeof watchRequest>;

/** The types of events. A watch's filter has the number of the type that it drops. */
export const eventTypes = { put: 0, delete: 1 } as const;

/** A response on a Watch stream. */
export const watchResponse = message({
  header,
  watchId: [2, id],
  created: [3, bool],
  canceled: [4, bool],
  compactRevision: [5, int],
  cancelReason: [6, text],
  fragment: [7, bool],
  events: [11, list(message({ type: [1, enumOf('PUT', 'DELETE')], kv: [2, keyValue], prevKv: [3, keyValue] }))],
});
/** A decoded `watchResponse`. */
export type WatchResponse = Decoded<typeof watchResponse>;

/** The request of LeaseGrant. TTLs are in seconds. */
export const grantRequest = message({ ttl: [1, int, 'TTL'], id: [2, id, 'ID'] });
/** The request of LeaseRevoke, LeaseKeepAlive and LeaseTimeToLive. Only the last has `keys`. */
export const leaseRequest = message({ id: [1, id, 'ID'], keys: [2, bool] });
/** The response of LeaseGrant, LeaseKeepAlive and LeaseTimeToLive. Only the last has `grantedTtl` and `keys`. */
export const leaseResponse = message({
  header,
  id: [2, id, 'ID'],
  ttl: [3, int, 'TTL'],
  grantedTtl: [4, int, 'grantedTTL'],
  keys: [5, list(key)],
});
/** The response of LeaseLeases. */
export const leasesResponse = message({ header, leases: [2, list(message({ id: [1, id, 'ID'] }))] });

/** The values of an alarm request's `action`. */
export const alarmActions = { get: 0, activate: 1, deactivate: 2 } as const;
/** The types of alarms. */
export const alarmTypes = { none: 0, noSpace: 1 } as const;
const alarmType = enumOf('NONE', 'NOSPACE', 'CORRUPT');
/** The request of Maintenance.Alarm. */
export const alarmRequest = message({
  action: [1, enumOf('GET', 'ACTIVATE', 'DEACTIVATE')],
  memberId: [2, unsignedId, 'memberID'],
  alarm: [3, alarmType],
});
/** The response of Maintenance.Alarm. */
export const alarmResponse = message({
  header,
  alarms: [2, list(message({ memberId: [1, unsignedId, 'memberID'], alarm: [2, alarmType] }))],
});

/** The response of Maintenance.Status. */
export const statusResponse = message({
  header,
  version: [2, text],
  dbSize: [3, int, 'dbSize'],
  leader: [4, id],
  index: [5, int, 'raftIndex'],
  term: [6, int, 'raftTerm'],
  appliedIndex: [7, int, 'raftAppliedIndex'],
  errors: [8, list(text)],
  dbSizeInUse: [9, int, 'dbSizeInUse'],
  isLearner: [10, bool, 'isLearner'],
  storageVersion: [11, text, 'storageVersion'],
  dbSizeQuota: [12, int, 'dbSizeQuota'],
  downgradeInfo: [13, message({ enabled: [1, bool] }), 'downgradeInfo'],
});

const member = message({
  id: [1, id, 'ID'],
  name: [2, text],
  peerUrls: [3, list(text), 'peerURLs'],
  clientUrls: [4, list(text), 'clientURLs'],
  isLearner: [5, bool, 'isLearner'],
});
/** The response of Cluster.MemberList. */
export const membersResponse = message({ header, members: [2, list(member)] });
/** The request of Cluster.MemberList. */
export const membersRequest = message({ linearizable: [1, bool] });
