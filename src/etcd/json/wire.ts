/** The format of etcd's JSON gateway. An error has the fields of release 3.7, and those that older clients read. */
import { STATUS_CODES } from 'node:http';
import { codes, type EtcdError } from '../api/errors.js';
import { timeoutMs } from '../gateway/replica.js';
import { type Encoder, type Exchange, reply, type Wire } from '../transport/wire.js';
import { Printer } from './printer.js';
import { protobufOf } from './requests.js';
import type { Route } from './routes.js';
import { invalid, Scanner, skipSpace } from './scanner.js';

const statuses: Readonly<Record<number, number>> = {
  [codes.canceled]: 408,
  [codes.invalidArgument]: 400,
  [codes.deadlineExceeded]: 504,
  [codes.notFound]: 404,
  [codes.permissionDenied]: 403,
  [codes.resourceExhausted]: 429,
  [codes.failedPrecondition]: 400,
  [codes.outOfRange]: 400,
  [codes.unimplemented]: 501,
  [codes.unavailable]: 503,
};

const statusOf = ({ code }: EtcdError): number => statuses[code] ?? 500;

/** Answers a request with an error. */
export const replyError = (exchange: Exchange, error: EtcdError, status = statusOf(error)): void =>
  reply(exchange, status, { error: error.details, code: error.code, message: error.details });

const errorLine = (error: EtcdError): string => {
  const status = statusOf(error);
  const fields = {
    code: error.code,
    grpc_code: error.code,
    http_code: status,
    message: error.details,
    http_status: STATUS_CODES[status],
  };
  return `${JSON.stringify({ error: fields })}\n`;
};

/** The format of one call. */
export class JsonWire implements Wire {
  readonly arrivalMsMax = timeoutMs;
  readonly paddingOf = skipSpace;
  readonly #exchange: Exchange;
  readonly #route: Route;
  #scanner = new Scanner();
  #hasResponded = false;

  constructor(exchange: Exchange, route: Route) {
    this.#exchange = exchange;
    this.#route = route;
  }

  /** Some clients, such as OpenStack's etcd3gw, parse each HTTP chunk of a stream as one response. */
  get writesWhole(): boolean {
    return this.#route.isStream === true;
  }

  lengthOf(input: Buffer, isAll: boolean): number {
    const length = this.#scanner.lengthOf(input);
    if (length === 0 && isAll) throw invalid('unexpected EOF');
    return length;
  }

  decode(message: Buffer): Uint8Array {
    if (message.length === 0) return message;
    const value = this.#scanner.parse(message);
    this.#scanner = new Scanner();
    return protobufOf(this.#route.request, value);
  }

  encoder(length: number): Encoder {
    const { response, isStream } = this.#route;
    const printer = new Printer(response.fields, length);
    let start = isStream ? '{"result":' : '';
    return (chunks, isLast) => {
      const text = chunks.reduce((before, chunk) => before + printer.print(chunk), start);
      start = '';
      const bytes = Buffer.from(isLast && isStream ? `${text}}\n` : text);
      this.#respond(200, isLast && !isStream ? bytes.length : undefined);
      return bytes;
    };
  }

  end(error: EtcdError | undefined): void {
    if (error !== undefined && !this.#route.isStream && !this.#hasResponded) {
      replyError(this.#exchange, error);
      return;
    }
    this.#respond(error ? statusOf(error) : 200);
    this.#exchange.finish(error && this.#route.isStream ? errorLine(error) : '');
  }

  #respond(status: number, length?: number): void {
    if (this.#hasResponded) return;
    this.#hasResponded = true;
    this.#exchange.respond(status, { 'content-type': 'application/json', ...(length && { 'content-length': length }) });
  }
}
