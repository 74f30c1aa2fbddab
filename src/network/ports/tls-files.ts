/** Reads and checks the PEM files of a TLS port. */
import { constants, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { createSecureContext, type SecureContextOptions } from 'node:tls';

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

/** The contents of the files at one moment. */
export type PemTexts = ReadonlyMap<PemFile, string>;

/** Files that passed the checks. */
export interface Credentials {
  readonly texts: PemTexts;
  readonly certificate: X509Certificate;
  /** The rest of its chain, and the authorities of clients. */
  readonly authorities: readonly X509Certificate[];
  /** The authorities of clients, if they need certificates. */
  readonly clientAuthorities: readonly X509Certificate[] | undefined;
  readonly options: SecureContextOptions;
}

class FileProblem extends Error {}

const named = ({ flag, path }: PemFile): string => `${path} (${flag})`;

export const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error);

const unreadable = (file: PemFile, error: unknown): FileProblem =>
  new FileProblem(`${named(file)} cannot be read (${codeOf(error)}); check the path and its permissions`, {
    cause: error,
  });

/** Reads the files when the node starts. */
export const readTexts = ({ certificate, key, clientAuthorities }: TlsFiles): PemTexts => {
  const texts = new Map<PemFile, string>();
  for (const file of [certificate, key, ...(clientAuthorities ? [clientAuthorities] : [])]) {
    try {
      texts.set(file, readFileSync(file.path, 'latin1'));
    } catch (error) {
      throw unreadable(file, error);
    }
  }
  return texts;
};

/** Reads the files again, without blocking the node. A pipe can be read only once, so it keeps its text. */
export const rereadTexts = async (before: PemTexts): Promise<PemTexts> => {
  const texts = new Map(before);
  for (const file of before.keys()) {
    try {
      const found = await stat(file.path);
      if (found.isFile() || found.isDirectory()) texts.set(file, await readFile(file.path, 'latin1'));
    } catch (error) {
      throw unreadable(file, error);
    }
  }
  return texts;
};

/** A chain that ends within a BEGIN line would pass for a shorter chain. */
export const assertComplete = (texts: PemTexts): void => {
  for (const [file, text] of texts) {
    const lastLine = text.slice(text.lastIndexOf('\n') + 1);
    if (lastLine !== '' && '-----BEGIN CERTIFICATE-----'.startsWith(lastLine))
      throw new FileProblem(`${named(file)} is cut short; copy the file again`);
  }
};

const certificatesIn = (file: PemFile, texts: PemTexts): readonly [X509Certificate, ...X509Certificate[]] => {
  const blocks = texts.get(file)?.match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g) ?? [];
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

const keyIn = (file: PemFile, texts: PemTexts): KeyObject => {
  const text = texts.get(file) ?? '';
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text))
    throw new FileProblem(`the key in ${named(file)} needs a passphrase; decrypt it with openssl pkey`);
  try {
    return createPrivateKey(text);
  } catch {
    throw new FileProblem(`${named(file)} has no valid private key; pass a PEM file with "PRIVATE KEY"`);
  }
};

/** Why clients will reject the certificate today, if they will. */
export const validityWarning = (file: PemFile, { validFrom, validTo }: X509Certificate): string | undefined => {
  const nowMs = Date.now();
  if (nowMs >= Date.parse(validFrom) && nowMs <= Date.parse(validTo)) return undefined;
  return `the certificate in ${named(file)} is valid only from ${validFrom} to ${validTo}, so clients will reject it`;
};

/** Checks the texts. */
export const credentialsIn = (files: TlsFiles, texts: PemTexts): Credentials => {
  const chain = certificatesIn(files.certificate, texts);
  const key = keyIn(files.key, texts);
  if (!chain[0].checkPrivateKey(key))
    throw new FileProblem(
      `the key in ${named(files.key)} does not belong to the first certificate in ${named(files.certificate)}; pass a matching pair`,
    );
  const authorities = files.clientAuthorities && certificatesIn(files.clientAuthorities, texts);
  const options: SecureContextOptions = {
    cert: chain.join('\n'),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
    minVersion: 'TLSv1.2',
    // A resumed session has no chain, without which its client's rights cannot be decided.
    ...(authorities && { ca: authorities.map(String), secureOptions: constants.SSL_OP_NO_TICKET }),
  };
  // OpenSSL has checks of its own, such as the size of the key.
  createSecureContext(options);
  return {
    texts,
    certificate: chain[0],
    authorities: [...chain.slice(1), ...(authorities ?? [])],
    clientAuthorities: authorities,
    options,
  };
};

/** One sentence for an error that a function of this file has thrown. */
export const problemOf = (files: TlsFiles, error: unknown): string =>
  error instanceof FileProblem
    ? error.message
    : `OpenSSL rejects ${named(files.certificate)} or its key (${codeOf(error)}); issue a new certificate`;
