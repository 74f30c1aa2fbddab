/** etcd's errors. They are written out again here, so that a wrong code or text in the store is a mismatch. */

/** The model throws this for a request that fails. */
export class Refusal {
  readonly code: number;
  readonly details: string;

  constructor(code: number, text: string, source = 'etcdserver') {
    this.code = code;
    this.details = `${source}: ${text}`;
  }
}

/** Every error that the model can return. */
export const refusals = {
  emptyKey: new Refusal(3, 'key is not provided'),
  keyNotFound: new Refusal(3, 'key not found'),
  valueProvided: new Refusal(3, 'value is provided'),
  leaseProvided: new Refusal(3, 'lease is provided'),
  tooManyOperations: new Refusal(3, 'too many operations in txn request'),
  duplicateKey: new Refusal(3, 'duplicate key given in txn request'),
  invalidSort: new Refusal(3, 'invalid sort option'),
  invalidCompare: new Refusal(3, 'a comparison has an unknown target or operator', 'ironkeel'),
  leaseNotFound: new Refusal(5, 'requested lease not found'),
  noSpace: new Refusal(8, 'mvcc: database space exceeded'),
  leaseExists: new Refusal(9, 'lease already exists'),
  compacted: new Refusal(11, 'mvcc: required revision has been compacted'),
  futureRevision: new Refusal(11, 'mvcc: required revision is a future revision'),
  ttlTooLarge: new Refusal(11, 'too large lease TTL'),
} as const;
