/** When the certificates of this process's TLS ports expire. */
import type { X509Certificate } from 'node:crypto';
import type { TlsRenewal } from '../../network/ports/tls-renewal.js';
import type { Log } from '../../tools/status/events.js';

const dayMs = 86_400_000;

/** The supplied alert uses the same period. */
const warningMs = 30 * dayMs;

/** One certificate in use. An `authority` is a further certificate of the chain, or one that admits clients. */
export interface CertificateEnd {
  readonly port: string;
  readonly role: 'server' | 'authority';
  readonly serial: string;
  readonly atMs: number;
}

const ports = new Map<string, TlsRenewal>();

const endsOf = (port: string, { inUse }: TlsRenewal): readonly CertificateEnd[] => {
  const endOf = (role: CertificateEnd['role'], { serialNumber, validTo }: X509Certificate): CertificateEnd => ({
    port,
    role,
    serial: serialNumber,
    atMs: Date.parse(validTo),
  });
  return [endOf('server', inUse.certificate), ...inUse.authorities.map((authority) => endOf('authority', authority))];
};

/** The certificates of all ports. */
export const certificateEnds = (): readonly CertificateEnd[] =>
  [...ports].flatMap(([port, renewal]) => endsOf(port, renewal));

/** Why clients cannot connect although the node serves; `undefined` if no port's own certificate has expired. */
export const expiredCertificate = (): string | undefined => {
  const expired = certificateEnds().find(({ role, atMs }) => role === 'server' && atMs < Date.now());
  return expired && `the certificate of the ${expired.port} port has expired`;
};

/** Adds a port, and logs a warning every day from a month before one of its certificates expires. */
export const watchCertificateEnds = (port: string, renewal: TlsRenewal, log: Log): void => {
  ports.set(port, renewal);
  const warn = (): void => {
    for (const { role, atMs } of endsOf(port, renewal)) {
      const leftMs = atMs - Date.now();
      const message = `the ${role} certificate of the ${port} port expires at ${new Date(atMs).toISOString()}: renew it`;
      if (leftMs > 0 && leftMs < warningMs) log('warn', 'tls', { message });
    }
  };
  warn();
  setInterval(warn, dayMs).unref();
};

/** The certificate that the port presents now. */
export const certificateOfPort = (port: string): X509Certificate | undefined => ports.get(port)?.inUse.certificate;
