/** The errors of etcd's API. Clients match on both the gRPC status code and the text. */

/** The gRPC status codes in use. */
export const codes = {
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
} as const;

/** A call's failure, in the shape that gRPC sends. It is an expected outcome, so it has no stack trace. */
export class EtcdError {
  readonly code: number;
  readonly details: string;

  constructor(code: number, details: string) {
    this.code = code;
    this.details = details;
  }
}

const ofEtcd = (code: number, text: string): EtcdError => new EtcdError(code, `etcdserver: ${text}`);

/** The error for a limit that etcd does not have. */
export const overLimit = (text: string): EtcdError => new EtcdError(codes.resourceExhausted, `ironkeel: ${text}`);

/** The errors with a fixed text. */
export const errors = {
  emptyKey: ofEtcd(codes.invalidArgument, 'key is not provided'),
  permissionDenied: ofEtcd(codes.permissionDenied, 'permission denied'),
  keyNotFound: ofEtcd(codes.invalidArgument, 'key not found'),
  valueProvided: ofEtcd(codes.invalidArgument, 'value is provided'),
  leaseProvided: ofEtcd(codes.invalidArgument, 'lease is provided'),
  tooManyOperations: ofEtcd(codes.invalidArgument, 'too many operations in txn request'),
  duplicateKey: ofEtcd(codes.invalidArgument, 'duplicate key given in txn request'),
  invalidSort: ofEtcd(codes.invalidArgument, 'invalid sort option'),
  tooLarge: ofEtcd(codes.invalidArgument, 'request is too large'),
  compacted: ofEtcd(codes.outOfRange, 'mvcc: required revision has been compacted'),
  futureRevision: ofEtcd(codes.outOfRange, 'mvcc: required revision is a future revision'),
  noSpace: ofEtcd(codes.resourceExhausted, 'mvcc: database space exceeded'),
  tooManyRequests: ofEtcd(codes.resourceExhausted, 'too many requests'),
  leaseNotFound: ofEtcd(codes.notFound, 'requested lease not found'),
  leaseExists: ofEtcd(codes.failedPrecondition, 'lease already exists'),
  ttlTooLarge: ofEtcd(codes.outOfRange, 'too large lease TTL'),
  authNotEnabled: ofEtcd(codes.failedPrecondition, 'authentication is not enabled'),
  noLeader: ofEtcd(codes.unavailable, 'no leader'),
  timeout: ofEtcd(codes.unavailable, 'request timed out'),
  stopped: ofEtcd(codes.unavailable, 'server stopped'),
  /** Gateways repeat the request instead of passing this on. */
  deleting: new EtcdError(codes.unavailable, 'ironkeel: a large delete of these keys is in progress'),
  /** Gateways send their date, and then repeat the request. */
  awaitsDate: new EtcdError(codes.unavailable, 'ironkeel: the restored store has not raised its revision yet'),
  invalidCompare: new EtcdError(codes.invalidArgument, 'ironkeel: a comparison has an unknown target or operator'),
  malformed: new EtcdError(codes.internal, 'grpc: error unmarshalling request: not a valid message of this call'),
} as const;

/** The result of `work`, or the `EtcdError` that it threw. */
export const attempt = <A>(work: () => A): A | EtcdError => {
  try {
    return work();
  } catch (error) {
    if (error instanceof EtcdError) return error;
    throw error;
  }
};
