/** The errors of the HTTP port, as problem details (RFC 9457). */
import { STATUS_CODES } from 'node:http';
import type { Known } from '../client/failure.js';

/** Why a call has no result. */
export class Problem {
  readonly status: number;
  /** The service's own code for status 409, which may have none. Otherwise one of the port's. */
  readonly code: string | undefined;
  readonly detail: string;
  readonly known: Known;
  readonly details: unknown;
  /** Never made from a client's text. */
  readonly headers: readonly string[];

  constructor(
    status: number,
    code: string | undefined,
    detail: string,
    { known = 'not executed', details, headers = [] }: Partial<Pick<Problem, 'known' | 'details' | 'headers'>> = {},
  ) {
    this.status = status;
    this.code = code;
    this.detail = detail;
    this.known = known;
    this.details = details;
    this.headers = headers;
  }

  /** One line of JSON. */
  get body(): string {
    const { status, code, detail, details, known } = this;
    return JSON.stringify({ title: STATUS_CODES[status], status, detail, code, details, known });
  }
}

const quotedLengthMax = 64;

/** A client's text for an error message, which must stay short whatever the client has sent. */
export const quoted = (text: string): string =>
  JSON.stringify(text.length > quotedLengthMax ? `${text.slice(0, quotedLengthMax)}...` : text);

const retryLater = { headers: ['retry-after', '1'] };

export const badCall = (detail: string): Problem => new Problem(400, 'BAD_CALL', detail);

export const notFound = (detail: string): Problem => new Problem(404, 'NOT_FOUND', detail);

export const forbidden = (detail: string): Problem => new Problem(403, 'FORBIDDEN', detail);

export const wrongMethod = (allowed: string): Problem =>
  new Problem(405, 'METHOD_NOT_ALLOWED', `this path takes only ${allowed}`, { headers: ['allow', allowed] });

export const tooLarge = (detail: string): Problem => new Problem(413, 'TOO_LARGE', detail);

export const tooSlow = new Problem(408, 'TOO_SLOW', 'the request arrived too slowly: send it without pauses', {
  headers: ['connection', 'close'],
});

/** `what` names the limit that was reached. */
export const overloaded = (what: string): Problem =>
  new Problem(503, 'OVERLOADED', `${what}: retry later, or on another node`, retryLater);

/** `why` says what keeps this node from serving. */
export const unavailable = (why: string): Problem =>
  new Problem(503, 'UNAVAILABLE', `${why}: retry later, or on another node`, retryLater);

export const noLeader = unavailable('no leader answered in time');

export const stopping = unavailable('this node is stopping');

/** `known` is `executed` if only the reply was lost. */
export const noReply = (known: Known): Problem =>
  new Problem(
    504,
    'NO_REPLY',
    'no reply arrived in time, and the request may have been executed: send writes with an Idempotency-Key, so that you can repeat them',
    { known },
  );
