/** Replaces the credentials of a TLS port when its files change. */
import { isDeepStrictEqual } from 'node:util';
import { E } from '../../spec/prelude.js';
import {
  assertComplete,
  type Credentials,
  credentialsIn,
  type PemTexts,
  problemOf,
  rereadTexts,
  type TlsFiles,
  validityWarning,
} from './tls-files.js';

/** `Left`: why the previous files stay in use. `Right`: when the new certificate expires. `undefined`: no news. */
export type Renewed = E.Either<string, string> | undefined;

/** Calls must not overlap. */
export class TlsRenewal {
  readonly #files: TlsFiles;
  readonly #install: (credentials: Credentials) => void;
  #inUse: Credentials;
  #lastRead: E.Either<string, PemTexts> | undefined;
  #reported: string | undefined;

  constructor(files: TlsFiles, inUse: Credentials, install: (credentials: Credentials) => void) {
    this.#files = files;
    this.#inUse = inUse;
    this.#install = install;
  }

  get inUse(): Credentials {
    return this.#inUse;
  }

  /** Applies the files as they are now. */
  async reload(): Promise<Renewed> {
    this.#lastRead = await this.#read();
    return this.#apply(this.#lastRead);
  }

  /**
   * Applies files that are the same as in the previous call, and reports each problem once. Without that wait, a chain
   * that is written one certificate at a time would be served without its intermediates.
   */
  async poll(): Promise<Renewed> {
    const [previous, reported] = [this.#lastRead, this.#reported];
    this.#lastRead = await this.#read();
    if (!isDeepStrictEqual(previous, this.#lastRead)) return undefined;
    const outcome = this.#apply(this.#lastRead);
    return reported !== undefined && reported === this.#reported ? undefined : outcome;
  }

  #read(): Promise<E.Either<string, PemTexts>> {
    return rereadTexts(this.#inUse.texts).then(E.right, (error: unknown) => E.left(problemOf(this.#files, error)));
  }

  #apply(read: E.Either<string, PemTexts>): Renewed {
    const outcome = E.isLeft(read) ? read : this.#replace(read.right);
    this.#reported = outcome !== undefined && E.isLeft(outcome) ? outcome.left : undefined;
    return outcome;
  }

  #replace(texts: PemTexts): Renewed {
    if (isDeepStrictEqual(texts, this.#inUse.texts)) return undefined;
    try {
      assertComplete(texts);
      const next = credentialsIn(this.#files, texts);
      const invalidity = ({ certificate }: Credentials): string | undefined =>
        validityWarning(this.#files.certificate, certificate);
      // A certificate that is not valid yet is applied by a later poll.
      const invalid = invalidity(next);
      if (invalid !== undefined && invalidity(this.#inUse) === undefined) return E.left(invalid);
      this.#install(next);
      this.#inUse = next;
      return E.right(next.certificate.validTo);
    } catch (error) {
      return E.left(problemOf(this.#files, error));
    }
  }
}
