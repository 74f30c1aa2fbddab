/** The paths of the JSON gateway, and the gRPC call behind each. */
import * as C from '../api/concurrency.js';
import * as M from '../api/messages.js';
import type { Message } from '../api/protobuf.js';
import { unimplemented } from '../api/unimplemented.js';

/** One path. */
export interface Route {
  /** The gRPC path. */
  readonly method: string;
  readonly request: Message<object>;
  readonly response: Message<object>;
  /** Whether it answers with a line of JSON for each of many responses. */
  readonly isStream: boolean;
}

const unary = (name: string, request: Message<object> = M.empty, response: Message<object> = M.headerOnly): Route => ({
  method: name.includes('.') ? `/${name}` : `/etcdserverpb.${name}`,
  request,
  response,
  isStream: false,
});

const stream = (...parts: Parameters<typeof unary>): Route => ({ ...unary(...parts), isStream: true });

const routes = new Map(
  Object.entries({
    'kv/range': unary('KV/Range', M.rangeRequest, M.rangeResponse),
    'kv/put': unary('KV/Put', M.putRequest, M.putResponse),
    'kv/deleterange': unary('KV/DeleteRange', M.deleteRequest, M.deleteResponse),
    'kv/txn': unary('KV/Txn', M.txnRequest, M.wholeTxnResponse),
    'kv/compaction': unary('KV/Compact', M.compactRequest),
    watch: stream('Watch/Watch', M.watchRequest, M.watchResponse),
    'lease/grant': unary('Lease/LeaseGrant', M.grantRequest, M.leaseResponse),
    'lease/revoke': unary('Lease/LeaseRevoke', M.leaseRequest),
    'lease/keepalive': stream('Lease/LeaseKeepAlive', M.leaseRequest, M.leaseResponse),
    'lease/timetolive': unary('Lease/LeaseTimeToLive', M.leaseRequest, M.leaseResponse),
    'lease/leases': unary('Lease/LeaseLeases', M.empty, M.leasesResponse),
    'lock/lock': unary('v3lockpb.Lock/Lock', C.lockRequest, C.lockResponse),
    'lock/unlock': unary('v3lockpb.Lock/Unlock', C.unlockRequest),
    'election/campaign': unary('v3electionpb.Election/Campaign', C.campaignRequest, C.campaignResponse),
    'election/proclaim': unary('v3electionpb.Election/Proclaim', C.proclaimRequest),
    'election/leader': unary('v3electionpb.Election/Leader', C.leaderRequest, C.leaderResponse),
    'election/observe': stream('v3electionpb.Election/Observe', C.leaderRequest, C.leaderResponse),
    'election/resign': unary('v3electionpb.Election/Resign', C.proclaimRequest),
    'cluster/member/list': unary('Cluster/MemberList', M.membersRequest, M.membersResponse),
    'maintenance/status': unary('Maintenance/Status', M.empty, M.statusResponse),
    'maintenance/alarm': unary('Maintenance/Alarm', M.alarmRequest, M.alarmResponse),
    'maintenance/defragment': unary('Maintenance/Defragment'),
    'auth/authenticate': unary('Auth/Authenticate'),
    'auth/status': unary('Auth/AuthStatus'),
    ...Object.fromEntries(unimplemented.map(({ path, name }) => [path, unary(name)])),
  }),
);

/** The route of a URL's path. etcd also serves the older forms `/v3beta/` and `/v3/kv/lease/`. */
export const routeOf = (path: string): Route | undefined =>
  routes.get(/^\/v3(?:beta)?\/(?:kv\/(?=lease\/))?(.*)$/.exec(path)?.[1] ?? '');
