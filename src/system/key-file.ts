/** The file of a secret key: base64 of 32 bytes, for its owner's eyes only. */
import { randomBytes } from 'node:crypto';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type KeyPair, keyPairOf, loadNoise } from '../network/sealed/noise.js';
import { E } from '../spec/prelude.js';
import { readTextFile } from '../text/file.js';
import { fileKinds } from '../text/limits.js';
import { TextError } from '../text/text-error.js';

/** Where the node `id` has its secret key unless told: beside the cluster's file. */
export const nodeKeyFile = (file: string, id: string): string => join(dirname(file), `${id}.key`);

/** The key in a file; `Left`: why there is none, in one sentence. */
export const readKeyFile = (path: string): E.Either<string, KeyPair> => {
  const noise = loadNoise();
  if (E.isLeft(noise)) return noise;
  let text: string;
  try {
    text = readTextFile(path, fileKinds.key).text.trim();
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    return E.left(`${error.in(path)}; generate a key with ironkeel keys new, or pass its file with --key`);
  }
  const secret = Buffer.from(text, 'base64');
  if (secret.length === 32 && secret.toString('base64') === text) return E.right(keyPairOf(secret));
  return E.left(`${path} does not contain a secret key; generate one with ironkeel keys new`);
};

/** Draws a key into a new file that its owner alone may read; the public half. `Left`: why not, in one sentence. */
export const newKeyFile = (path: string): E.Either<string, string> => {
  const noise = loadNoise();
  if (E.isLeft(noise)) return noise;
  const secret = randomBytes(32);
  try {
    writeFileSync(path, `${secret.toString('base64')}\n`, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    // Only a failed write has made the file; an empty one would stand in the way of the next try.
    if (syscall === 'write') rmSync(path, { force: true });
    const why = code === 'EEXIST' ? 'already exists, and a key is never overwritten' : `cannot be written (${code})`;
    return E.left(`${path} ${why}`);
  }
  return E.right(keyPairOf(secret).publicKey.toString('base64'));
};

/** Who else can read a key's file, as a sentence; `undefined` where nobody can, or where there is no such file. */
export const readersOf = (path: string): string | undefined => {
  const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
  // Windows has no such bits.
  if (process.platform === 'win32' || (mode & 0o077) === 0) return undefined;
  return `${path} contains a secret key, and other users of this machine can read it: run chmod 600 ${path}`;
};
