/** The files that `config new` and `config add` generate. Either all are written or none, and none is overwritten. */
import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { privateFileMode, refusalWords } from '../../../host/directories.js';
import { keyPairOf, loadNoise } from '../../../network/encryption/noise.js';
import { E } from '../../../spec/prelude.js';
import { UsageError } from '../../../system/define/tools/outcome.js';
import type { Issued } from './certificates.js';

/** The names of a certificate's files. */
export const pemFilesOf = (owner: string): Issued => ({
  cert: owner === 'ca' ? 'ca.pem' : `${owner}-cert.pem`,
  key: `${owner}-key.pem`,
});

/** Collects files in memory, until `write`. */
export class NewFiles {
  readonly #files = new Map<string, { readonly text: string; readonly isSecret: boolean }>();

  get names(): readonly string[] {
    return [...this.#files.keys()];
  }

  textOf(name: string): string {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`${name} was not generated`);
    return file.text;
  }

  add(name: string, text: string, kind: 'public' | 'secret'): void {
    // Some file systems ignore case.
    if (this.names.some((other) => other.toLowerCase() === name.toLowerCase()))
      throw new UsageError(`Two files would be named ${name}. Give the node another ID.`);
    this.#files.set(name, { text, isSecret: kind === 'secret' });
  }

  /** Adds a new secret key as `OWNER.key`, and returns its public key. */
  addKey(owner: string): string {
    const noise = loadNoise();
    if (E.isLeft(noise)) throw new UsageError(`${noise.left}.`);
    const secret = randomBytes(32);
    this.add(`${owner}.key`, `${secret.toString('base64')}\n`, 'secret');
    return keyPairOf(secret).publicKey.toString('base64');
  }

  addCertificate(owner: string, { cert, key }: Issued): void {
    const names = pemFilesOf(owner);
    this.add(names.cert, cert, 'public');
    this.add(names.key, key, 'secret');
  }

  /** Writes the files, and then calls `finish`. If anything fails, it removes them and throws a `UsageError`. */
  write(directory: string, finish: () => void = () => undefined): void {
    const created: string[] = [];
    try {
      const taken = this.names.filter((name) => lstatSync(join(directory, name), { throwIfNoEntry: false }));
      if (taken.length > 0)
        throw new UsageError(
          `Nothing was written, because ${taken.map((name) => join(directory, name)).join(', ')} would be overwritten. Use another directory, or move the old files.`,
        );
      mkdirSync(directory, { recursive: true });
      for (const [name, { text, isSecret }] of this.#files) {
        const path = join(directory, name);
        writeFileSync(path, '', { flag: 'wx', mode: isSecret ? privateFileMode : 0o644 });
        created.push(path);
        writeFileSync(path, text, { flush: true });
      }
      finish();
    } catch (error) {
      for (const path of created) rmSync(path, { force: true });
      if (error instanceof UsageError) throw error;
      throw new UsageError(`Cannot write to ${directory}: ${refusalWords(error)}.`);
    }
  }
}
