/** TLS for the gateway: checks the certificate files, and turns accepted sockets into encrypted ones. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { E } from '../spec/prelude.js';

/** A PEM file, and the flag that names it. */
export interface PemFile {
  readonly flag: string;
  readonly path: string;
}

/** The files of a gateway with TLS. */
export interface TlsFiles {
  /** The gateway's certificate, followed by any intermediate ones. */
  readonly certificate: PemFile;
  readonly key: PemFile;
  /** If given, clients need a certificate that one of these authorities has signed. */
  readonly clientAuthorities?: PemFile | undefined;
}

/** What differs between the protocols behind TLS. */
export interface TlsProtocol {
  /** How a client turns TLS on. */
  readonly advice: string;
  /** For ALPN, in the order of preference. */
  readonly protocols?: readonly string[];
}

/** Wraps a listener for connections, which then gets each one after its handshake. */
export type Handshake = (onSecure: (socket: Socket) => void) => (socket: Socket) => void;

/** TLS as set up for one gateway. */
export interface GatewayTls {
  readonly handshake: Handshake;
  /** Why clients will reject the certificate today. It is no error, because a node must be able to restart. */
  readonly warning: string | undefined;
}

/** A client that never completes its handshake holds one of the gateway's connections for so long. */
const handshakeMsMax = 10_000;

class FileProblem extends Error {}

const named = ({ flag, path }: PemFile): string => `${path} (${flag})`;

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error);

const textOf = (file: PemFile): string => {
  try {
    return readFileSync(file.path, 'latin1');
  } catch (error) {
    throw new FileProblem(`${named(file)} cannot be read (${codeOf(error)}); check the path and its permissions`);
  }
};

const certificatesIn = (file: PemFile): readonly [X509Certificate, ...X509Certificate[]] => {
  const blocks = textOf(file).match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g) ?? [];
  const [first, ...others] = blocks.map((block, i) => {
    try {
      return new X509Certificate(block);
    } catch {
      throw new FileProblem(`certificate ${i + 1} in ${named(file)} is damaged; copy the file again`);
    }
  });
  if (first !== undefined) return [first, ...others];
  throw new FileProblem(`${named(file)} has no certificate; pass a PEM file with "BEGIN CERTIFICATE"`);
};

const keyIn = (file: PemFile): KeyObject => {
  const text = textOf(file);
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text))
    throw new FileProblem(`the key in ${named(file)} needs a passphrase; decrypt it with openssl pkey`);
  try {
    return createPrivateKey(text);
  } catch {
    throw new FileProblem(`${named(file)} has no valid private key; pass a PEM file with "PRIVATE KEY"`);
  }
};

const validityWarning = (file: PemFile, { validFrom, validTo }: X509Certificate): string | undefined => {
  const nowMs = Date.now();
  if (nowMs >= Date.parse(validFrom) && nowMs <= Date.parse(validTo)) return undefined;
  return `the certificate in ${named(file)} is valid only from ${validFrom} to ${validTo}, so clients will reject it`;
};

const handshakeFailures: Readonly<Record<string, string>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: 'the client sent no certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "the client does not trust the gateway's certificate",
  ERR_TLS_HANDSHAKE_TIMEOUT: `the client did not complete it within ${handshakeMsMax} ms`,
};

const setUp = (
  files: TlsFiles,
  { advice, protocols }: TlsProtocol,
  onFailure: (reason: string) => void,
): GatewayTls => {
  const chain = certificatesIn(files.certificate);
  const key = keyIn(files.key);
  if (!chain[0].checkPrivateKey(key))
    throw new FileProblem(
      `the key in ${named(files.key)} does not belong to the first certificate in ${named(files.certificate)}; pass a matching pair`,
    );
  const authorities = files.clientAuthorities && certificatesIn(files.clientAuthorities);
  // It never listens: the gateway's port hands it the connections that are within the limit.
  const server = createServer({
    cert: chain.join('\n'),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
    minVersion: 'TLSv1.2',
    handshakeTimeout: handshakeMsMax,
    ...(protocols && { ALPNProtocols: [...protocols] }),
    ...(authorities && { ca: authorities.map(String), requestCert: true, rejectUnauthorized: true }),
  });
  server.on('tlsClientError', (error: Error, socket: TLSSocket) => {
    const code = codeOf(error);
    // Node.js reports a client whose certificate it has rejected as a reset.
    if (socket.authorizationError) onFailure(`the client's certificate was rejected (${socket.authorizationError})`);
    else if (code === 'ERR_SSL_WRONG_VERSION_NUMBER') onFailure(`the client does not use TLS; ${advice}`);
    // A load balancer's health check connects and leaves.
    else if (code !== 'ECONNRESET') onFailure(handshakeFailures[code] ?? code);
    socket.destroy();
  });
  return {
    handshake: (onSecure) => {
      server.on('secureConnection', onSecure);
      return (socket) => server.emit('connection', socket);
    },
    warning: validityWarning(files.certificate, chain[0]),
  };
};

/** Reads and checks the files. `Left`: what is wrong, in one sentence. `onFailure` is called for failed handshakes. */
export const gatewayTls = (
  files: TlsFiles,
  protocol: TlsProtocol,
  onFailure: (reason: string) => void,
): E.Either<string, GatewayTls> =>
  E.tryCatch(
    () => setUp(files, protocol, onFailure),
    (error) =>
      error instanceof FileProblem
        ? error.message
        : `OpenSSL rejects ${named(files.certificate)} or its key (${codeOf(error)}); issue a new certificate`,
  );
