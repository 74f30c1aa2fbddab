/** The calls of a client with a read-only certificate. A call that is not listed here is refused. */

/** The handlers of Txn and Alarm refuse the requests that could write. */
export const callsOfReaders: ReadonlySet<string> = new Set([
  '/etcdserverpb.KV/Range',
  '/etcdserverpb.KV/RangeStream',
  '/etcdserverpb.KV/Txn',
  '/etcdserverpb.Watch/Watch',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Alarm',
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Auth/AuthStatus',
  '/etcdserverpb.Auth/Authenticate',
  '/v3electionpb.Election/Leader',
  '/v3electionpb.Election/Observe',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);
