/** Secret key files. Each holds 32 bytes in base64, and only its owner should be able to read it. */
import { randomBytes } from 'node:crypto';
import { existsSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type KeyPair, keyPairOf, loadNoise } from '../../network/encryption/noise.js';
import { readTextFile } from '../../platform/text/file.js';
import { fileKinds } from '../../platform/text/limits.js';
import { TextError } from '../../platform/text/text-error.js';
import { E } from '../../spec/prelude.js';

/** The default path of a node's secret key, next to the cluster configuration `file`. */
export const nodeKeyFile = (file: string, id: string): string => join(dirname(file), `${id}.key`);

/** Reads a secret key and derives its key pair. `Left` is an error message. */
export const readKeyFile = (path: string): E.Either<string, KeyPair> =>
  E.map((pairs: readonly KeyPair[]) => pairs[0] as KeyPair)(readKeyPairs(path));

/** Reads one secret key from each line. A node's file has two while its key is being changed. */
export const readKeyPairs = (path: string): E.Either<string, readonly KeyPair[]> => {
  const noise = loadNoise();
  if (E.isLeft(noise)) return noise;
  let text: string;
  try {
    text = readTextFile(path, fileKinds.key).text.trim();
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    return E.left(`${error.in(path)}; generate a key with ironkeel keys new, or pass its file with --key`);
  }
  const lines = text.split(/\r?\n/);
  const secrets = lines.map((line) => Buffer.from(line, 'base64'));
  if (secrets.every((secret, i) => secret.length === 32 && secret.toString('base64') === lines[i]))
    return E.right(secrets.map((secret) => keyPairOf(secret)));
  return E.left(`${path} does not contain a secret key; generate one with ironkeel keys new`);
};

/** Writes a new secret key to a new file with mode 0600, and returns the public key. `Left` is an error message. */
export const newKeyFile = (path: string): E.Either<string, string> => {
  const noise = loadNoise();
  if (E.isLeft(noise)) return noise;
  const secret = randomBytes(32);
  try {
    writeFileSync(path, `${secret.toString('base64')}\n`, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    // If the write failed, this call created the file. Remove it, or a retry would fail with EEXIST.
    if (syscall === 'write') rmSync(path, { force: true });
    const why = code === 'EEXIST' ? 'already exists, and a key is never overwritten' : `cannot be written (${code})`;
    return E.left(`${path} ${why}`);
  }
  return E.right(keyPairOf(secret).publicKey.toString('base64'));
};

/**
 * Whether the mode of a secret file lets every user read it. Access for a group is deliberate, as with Kubernetes's
 * `fsGroup`. A Secret volume, which has the link `..data`, has mode 0644 by default, but only its pod can see it.
 */
const isReadableByAll = (path: string): boolean => {
  if (process.platform === 'win32' || !existsSync(path) || existsSync(join(dirname(path), '..data'))) return false;
  const found = statSync(path);
  return found.isFile() && (found.mode & 0o004) !== 0;
};

/** Like `isReadableByAll`, but a private directory above the file protects it too. */
export const isReachableByAll = (path: string): boolean => {
  if (!isReadableByAll(path)) return false;
  for (let at = dirname(realpathSync(path)); at !== dirname(at); at = dirname(at))
    if ((statSync(at).mode & 0o001) === 0) return false;
  return true;
};

/** A warning if other users have access to the key file. `undefined` if the file is private or missing. */
export const readersOf = (path: string): string | undefined => {
  const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  // Windows has no POSIX permission bits.
  if (process.platform === 'win32' || (mode & 0o077) === 0) return undefined;
  return `${path} contains a secret key, and other users of this machine can read it: run chmod 600 ${path}`;
};
