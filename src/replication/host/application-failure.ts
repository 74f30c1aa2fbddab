/** The error that host code throws when its application fails. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { ExecuteRequest } from '../shared/messages.js';

/**
 * The application threw. Identifies the request, and has the original error as `cause`. If that is a `StopNode`, the
 * node stops. Any other cause is handled as a fault of host code.
 */
export class ApplicationFailure extends Error {
  override readonly name = 'ApplicationFailure';
  readonly client: EndPoint;
  /** `undefined` for a read that bypassed the log. */
  readonly session: number | undefined;
  readonly seqno: number | undefined;

  // Not simulated: the application throws in no passing run.
  constructor(
    application: string,
    { client, session, seqno }: Pick<ExecuteRequest, 'client'> & Partial<ExecuteRequest>,
    cause: unknown,
  ) {
    const what = cause instanceof Error ? cause.message : String(cause);
    const which = session === undefined ? 'a read' : `request ${seqno} of session ${session}`;
    super(`application ${application} failed on ${which} of client ${client}: ${what}`, { cause });
    this.client = client;
    this.session = session;
    this.seqno = seqno;
  }
}
