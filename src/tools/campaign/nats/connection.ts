/** The connection to a NATS server: credentials, TLS, retries, and one sentence for each way in which it fails. */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { JetStreamApiError } from '@nats-io/jetstream';
import {
  type Authenticator,
  type ConnectionOptions,
  connect,
  credsAuthenticator,
  errors,
  type NatsConnection,
  nkeyAuthenticator,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
} from '@nats-io/transport-node';
import { UsageError } from '../../../platform/outcome.js';
import type { ServerSettings } from '../server-settings.js';
import { causesOf, isJetStreamOff, isOverLimit, isStreamFull, isTransient } from './errors.js';

const retryPauseMs = 250;

/** A connection that does not reconnect gives up after this many attempts. */
const attemptsMax = 3;

/** In a cluster it also waits this long, because a stream does not answer while it elects a leader. */
const electionMsMax = 45_000;

const read = (flag: string, path: string): Buffer => {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`${flag} ${path} cannot be read (${(error as NodeJS.ErrnoException).code}).`);
  }
};

/** The client parses a key only during the handshake, where a malformed one would look like a network problem. */
const parsed = (authenticator: Authenticator, problem: string): Authenticator => {
  try {
    authenticator('nonce');
    return authenticator;
  } catch {
    throw new UsageError(problem);
  }
};

const authenticatorsOf = ({ creds, nkey, user, password, token }: ServerSettings): Authenticator[] => {
  const list: Authenticator[] = [];
  if (creds !== undefined) {
    // The client's parser needs a newline after the last line, which secret stores often strip.
    const text = `${read('--creds', creds).toString().replaceAll('\r', '')}\n`;
    list.push(parsed(credsAuthenticator(Buffer.from(text)), `--creds ${creds} does not hold a user JWT and its seed.`));
  }
  if (nkey !== undefined) {
    const seed = /^SU[A-Z2-7]+/m.exec(read('--nkey', nkey).toString())?.[0] ?? '?';
    list.push(parsed(nkeyAuthenticator(Buffer.from(seed)), `--nkey ${nkey} does not hold a user's NKey seed.`));
  }
  if (user !== undefined) list.push(usernamePasswordAuthenticator(user, password));
  if (token !== undefined) list.push(tokenAuthenticator(token));
  return list;
};

const tlsOf = ({ requiresTls, tlsCa, tlsCert, tlsKey, hosts }: ServerSettings): Pick<ConnectionOptions, 'tls'> => {
  if (!requiresTls) return {};
  const pem = (flag: string, path: string | undefined): string | undefined => path && read(flag, path).toString();
  const addresses = hosts.map((host) => host.replace(/:\d+$|[[\]]/g, '')).filter((host) => isIP(host) !== 0);
  const options = {
    ca: pem('--tls-ca', tlsCa),
    cert: pem('--tls-cert', tlsCert),
    key: pem('--tls-key', tlsKey),
    // Given only an IP address, the client would check the certificate against the name "localhost".
    host: addresses[0],
    // The client does not say which address it has dialed. All are trusted alike, so the certificate may name any.
    checkServerIdentity: (name: string, certificate: PeerCertificate): Error | undefined => {
      const problems = (isIP(name) === 0 ? [name] : addresses).map((one) => checkServerIdentity(one, certificate));
      return problems.includes(undefined) ? undefined : checkServerIdentity(name, certificate);
    },
  };
  return { tls: Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) };
};

const connectProblem = (error: unknown, server: string, requiresTls: boolean): string => {
  const causes = causesOf(error);
  const why = (causes[0]?.message ?? String(error)).trim().split('\n')[0];
  const codes = causes.map((cause) => `${(cause as NodeJS.ErrnoException).code} ${cause.message}`).join();
  if (causes.some((cause) => cause instanceof errors.AuthorizationError))
    return `The NATS server at ${server} refused the credentials, so check --creds, --nkey, or NATS_USER, NATS_PASSWORD and NATS_TOKEN.`;
  if (/tls|ssl|cert|pem/i.test(codes))
    return `TLS with the NATS server at ${server} failed (${why}), so check --tls-ca, --tls-cert and --tls-key.`;
  // In TLS 1.3 the server refuses a client certificate after the handshake, and the client then sees only a timeout.
  if (requiresTls && error instanceof errors.TimeoutError)
    return `No NATS server answers at ${server} over TLS (timeout), so check --server, and --tls-cert if the server needs a client certificate.`;
  return `No NATS server answers at ${server} (${why}), so start one with "nats-server -js" or correct --server.`;
};

/** An open connection. */
export class Connection {
  readonly nats: NatsConnection;
  /** The address for messages, without credentials. */
  readonly server: string;
  readonly #inFlight = new Set<(error: Error) => void>();
  #attemptsMax = attemptsMax;
  #log: (line: string) => void = () => undefined;

  private constructor(nats: NatsConnection, server: string) {
    this.nats = nats;
    this.server = server;
    void this.#followStatus();
  }

  /** Throws a `UsageError` if the first attempt fails. Later it reconnects by itself. */
  static async open(settings: ServerSettings): Promise<Connection> {
    const server = settings.hosts.join(',');
    const options: ConnectionOptions = {
      name: 'ironkeel',
      servers: [...settings.hosts],
      authenticator: authenticatorsOf(settings),
      ...tlsOf(settings),
      maxReconnectAttempts: -1,
      reconnectTimeWait: 500,
      reconnectJitter: 1000,
      pingInterval: 20_000,
      // Otherwise the client captures a stack trace for every request.
      noAsyncTraces: true,
    };
    try {
      return new Connection(await connect(options), server);
    } catch (error) {
      throw new UsageError(connectProblem(error, server, settings.requiresTls));
    }
  }

  /** Whether the server is part of a cluster. */
  get isClustered(): boolean {
    return this.nats.info?.cluster !== undefined;
  }

  /** From now on, requests wait out an outage of any length. `log` reports its start and its end. */
  persist(log: (line: string) => void): void {
    this.#attemptsMax = Number.POSITIVE_INFINITY;
    this.#log = log;
  }

  /** The request, which also fails at the next reconnection. Its reply is lost then, and its timeout is far off. */
  attempt<A>(request: Promise<A>): Promise<A> {
    return new Promise((resolve, reject) => {
      this.#inFlight.add(reject);
      request.then(resolve, reject).finally(() => this.#inFlight.delete(reject));
    });
  }

  /** Returns after a pause if `error` may pass. Otherwise throws it, as a `UsageError` if the server caused it. */
  async pauseAfter(error: unknown, attempt = 1, waitedMs = 0): Promise<void> {
    const denied = causesOf(error).find((cause) => cause instanceof errors.PermissionViolationError);
    const fail = (problem: string): UsageError => new UsageError(`The NATS server at ${this.server} ${problem}.`);
    if (denied !== undefined) throw fail(`denies this user access to ${denied.subject}, so extend its permissions`);
    if (this.nats.isClosed())
      throw fail(`closed the connection (${(await this.nats.closed())?.message ?? 'no reason given'})`);
    if (isOverLimit(error)) throw fail(`refused a request (${error.message}), so raise that limit`);
    if (isStreamFull(error)) throw fail('has a full stream, so delete old campaigns or raise --stream-mib');
    const mayBeElecting = this.isClustered && this.nats.info?.jetstream === true && waitedMs < electionMsMax;
    if (isTransient(error) && (attempt < this.#attemptsMax || mayBeElecting)) return sleep(retryPauseMs);
    if (isJetStreamOff(error)) throw fail('has no JetStream for this user, so start it with -js');
    if (error instanceof JetStreamApiError) throw fail(`refused a request (${error.message})`);
    throw isTransient(error) ? fail('stopped answering, so repeat the command when it is back') : error;
  }

  /** Repeats a request until it has an answer. It may take effect more than once. */
  async retrying<A>(request: () => Promise<A>): Promise<A> {
    const startMs = performance.now();
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.attempt(request());
      } catch (error) {
        await this.pauseAfter(error, attempt, performance.now() - startMs);
      }
    }
  }

  /** Sends what is still buffered, such as an acknowledgement, if the server is there. */
  async close(): Promise<void> {
    await Promise.race([this.nats.flush().catch(() => undefined), sleep(2000, undefined, { ref: false })]);
    await this.nats.close();
  }

  async #followStatus(): Promise<void> {
    for await (const { type } of this.nats.status()) {
      if (type === 'disconnect') this.#log(`Lost the connection to ${this.server}, and reconnecting.`);
      if (type !== 'reconnect') continue;
      this.#log(`Reconnected to ${this.server}.`);
      for (const reject of this.#inFlight) reject(new errors.ConnectionError('reconnected'));
    }
  }
}
