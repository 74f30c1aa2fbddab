/** TLS for a gateway: turns accepted sockets into encrypted ones. */

import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { osProblem, type Problem } from '../../platform/problem.js';
import { sendSignal } from '../../platform/signals.js';
import { E } from '../../spec/prelude.js';
import { ClientCertificates, type ClientRules } from './client-certificates.js';
import { sliceWrites } from './sliced-writes.js';
import {
  type Credentials,
  codeOf,
  credentialsIn,
  problemOf,
  readTexts,
  type TlsFiles,
  validityWarning,
} from './tls-files.js';
import { TlsRenewal } from './tls-renewal.js';

/** What differs between the protocols behind TLS. */
export interface TlsProtocol {
  /** How a client turns TLS on. */
  readonly advice: string;
  /** For ALPN, in the order of preference. */
  readonly protocols?: readonly string[];
  /** Whether it enforces `isReadOnlyClient`. Any other protocol refuses such clients. */
  readonly limitsClients?: boolean;
}

/** Wraps a listener for connections, which then gets each one after its handshake. */
export type Handshake = (onSecure: (socket: Socket) => void) => (socket: Socket) => void;

/** TLS as set up for one gateway. */
export interface GatewayTls {
  readonly handshake: Handshake;
  /** Why clients will reject the certificate today. It is no error, because a node must be able to restart. */
  readonly warning: string | undefined;
  readonly renewal: TlsRenewal;
  /** Applies the rules for clients' certificates, also to the open connections. */
  readonly setRules: (rules: ClientRules) => void;
}

/** Limits how long a client that never completes its handshake occupies a connection. */
const handshakeMsMax = 10_000;

const handshakeFailures: Readonly<Record<string, string>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: 'the client sent no certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "the client does not trust the gateway's certificate",
  ERR_TLS_HANDSHAKE_TIMEOUT: `the client did not complete it within ${handshakeMsMax} ms`,
};

const setUp = (
  files: TlsFiles,
  { advice, protocols, limitsClients }: TlsProtocol,
  onFailure: (reason: string) => void,
): GatewayTls => {
  const credentials = credentialsIn(files, readTexts(files));
  // It never listens: the gateway's port hands it the connections that are within the limit.
  const server = createServer({
    ...credentials.options,
    handshakeTimeout: handshakeMsMax,
    ...(protocols && { ALPNProtocols: [...protocols] }),
    ...(files.clientAuthorities && { requestCert: true, rejectUnauthorized: true }),
  });
  server.on('tlsClientError', (error: Error, socket: TLSSocket) => {
    const code = codeOf(error);
    if (socket.authorizationError || code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE')
      sendSignal({ tag: 'loginRefused', credential: 'certificate' });
    // Node.js reports a client whose certificate it has rejected as a reset.
    if (socket.authorizationError) onFailure(`the client's certificate was rejected (${socket.authorizationError})`);
    else if (code === 'ERR_SSL_WRONG_VERSION_NUMBER') onFailure(`the client does not use TLS; ${advice}`);
    // A load balancer's health check connects and leaves.
    else if (code !== 'ECONNRESET') onFailure(handshakeFailures[code] ?? code);
    socket.destroy();
  });
  const clients = credentials.clientAuthorities && new ClientCertificates(credentials.clientAuthorities);
  let rules: ClientRules = {};
  const install = ({ options, clientAuthorities = [] }: Credentials): void => {
    clients?.update(clientAuthorities, rules);
    server.setSecureContext({ ...options, ...(clients && { ca: clients.trusted }) });
  };
  const renewal = new TlsRenewal(files, credentials, install);
  return {
    handshake: (onSecure) => {
      server.on('secureConnection', (socket) => {
        sliceWrites(socket);
        if (clients?.admits(socket) !== false) return onSecure(socket);
        sendSignal({ tag: 'loginRefused', credential: 'certificate' });
        onFailure("the client's certificate was revoked, or its authority is no longer trusted");
        socket.destroy();
      });
      return (socket) => server.emit('connection', socket);
    },
    warning: validityWarning(files.certificate, credentials.certificate),
    renewal,
    setRules: (next) => {
      const relevant = limitsClients === true ? next : { revoked: next.revoked };
      if (clients === undefined || isDeepStrictEqual(relevant, rules)) return;
      rules = relevant;
      install(renewal.inUse);
    },
  };
};

/** Reads and checks the files, or returns `Left` with the problem. `onFailure` is called for failed handshakes. */
export const gatewayTls = (
  files: TlsFiles,
  protocol: TlsProtocol,
  onFailure: (reason: string) => void,
): E.Either<Problem, GatewayTls> =>
  E.tryCatch(
    () => setUp(files, protocol, onFailure),
    (error) => osProblem(error, problemOf(files, error)),
  );
