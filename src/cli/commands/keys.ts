/** `ironkeel keys`: generates key pairs and gateway passwords. */
import { randomBytes } from 'node:crypto';
import type { Command } from 'commander';
import { newKeyFile } from '../../operations/config/key-file.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { passwordHash } from '../../redis/users.js';
import { E } from '../../spec/prelude.js';

/** Adds `keys` to the command line. */
export const registerKeys = (program: Command): void => {
  const keys = program.command('keys').description('Generate keys and passwords.');
  keys
    .command('password')
    .description(
      'Generate a password for a Redis gateway user. Prints the password, and its SHA-256 hash for the cluster configuration.',
    )
    .option('--json', 'print one JSON object as the last line')
    .action(({ json = false }: { readonly json?: boolean }) => {
      const password = randomBytes(16).toString('base64url');
      const hash = passwordHash(Buffer.from(password));
      if (!json) process.stdout.write(`password: ${password}\nsha256: ${hash}\n`);
      conclude({ command: 'keys password', exitCode: exitCodes.ok, json, fields: { password, hash } });
    });
  keys
    .command('new')
    .description(
      'Generate a key pair for a node or a client. Writes the secret key to a new file, and prints the public key for the cluster configuration.',
    )
    .argument('<file>', 'file for the secret key; by default a node reads ID.key next to the cluster configuration')
    .option('--json', 'print one JSON object as the last line')
    .action((file: string, { json = false }: { readonly json?: boolean }) => {
      const made = newKeyFile(file);
      if (E.isLeft(made)) throw new UsageError(`${made.left}.`);
      if (!json) process.stdout.write(`key: ${made.right}\n`);
      conclude({ command: 'keys new', exitCode: exitCodes.ok, json, fields: { key: made.right, file } });
    });
};
