/** The entries of `certificates.revoked`. A serial number is unique only for its issuer (RFC 5280, 4.1.2.2). */
import type { X509Certificate } from 'node:crypto';

type Named = Pick<X509Certificate, 'serialNumber' | 'issuer'>;

const separator = ' from ';

/** Tools differ in case and in leading zeros. */
const canonicalSerial = (serial: string): string => serial.toUpperCase().replace(/^0+/, '');

/** OpenSSL prints a letter outside ASCII as its bytes, such as `\C3\BC`. */
const withLetters = (name: string): string =>
  name.replace(/(?:\\[89A-F][0-9A-F])+/g, (bytes) => Buffer.from(bytes.replaceAll('\\', ''), 'hex').toString());

/**
 * Tools differ in the order of a name's parts, in spaces, and in how they quote. A spelling that is not recognized
 * would revoke nothing, and nobody would notice.
 */
const canonicalName = (name: string): string =>
  withLetters(name)
    .replace(/^issuer ?=/i, '')
    .toLowerCase()
    .replace(/["\\]/g, '')
    .split(/[,+\n]/)
    .map((part) => part.trim().replace(/\s*=\s*/, '='))
    .toSorted()
    .join();

const keyOf = (serial: string, issuer?: string): string =>
  issuer === undefined ? canonicalSerial(serial) : `${canonicalSerial(serial)} ${canonicalName(issuer)}`;

/** A serial number of this length is random, so no other issuer uses it. */
const randomDigitsMin = 16;

/** The entry that revokes a client's certificate, and no other. */
export const revocationOf = ({ serialNumber, issuer }: Named): string =>
  serialNumber.length >= randomDigitsMin ? serialNumber : `${serialNumber}${separator}${issuer.replaceAll('\n', ', ')}`;

/** A list of entries, each `SERIAL` or `SERIAL from ISSUER`. */
export class Revocations {
  readonly #keys: ReadonlySet<string>;

  constructor(entries: readonly string[]) {
    this.#keys = new Set(
      entries.map((entry) => {
        const at = entry.indexOf(separator);
        return at < 0 ? keyOf(entry) : keyOf(entry.slice(0, at), entry.slice(at + separator.length));
      }),
    );
  }

  get isEmpty(): boolean {
    return this.#keys.size === 0;
  }

  /**
   * Whether a client's certificate, or one of the issuers that follow it in `chain`, is revoked. A short, bare serial
   * number never matches an issuer: if that had the number of a revoked client, all its clients would be locked out.
   */
  refuses(chain: readonly Named[]): boolean {
    return chain.some(
      ({ serialNumber, issuer }, i) =>
        this.#keys.has(keyOf(serialNumber, issuer)) ||
        ((i === 0 || serialNumber.length >= randomDigitsMin) && this.#keys.has(keyOf(serialNumber))),
    );
  }
}
