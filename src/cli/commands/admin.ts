/** Flags and helpers shared by the admin commands `member`, `parameter` and `group`. */

import type { Command } from 'commander';
import { E } from '../../spec/prelude.js';
import type { MemberChange, MembershipAdmin, MembershipView } from '../../system/admin/membership-admin.js';
import type { ClusterConfig } from '../../system/config/cluster-file.js';
import { type ExitCode, exitCodes, UsageError } from '../../system/define/tools/outcome.js';
import { assertClientKey } from '../../system/define/tools/refused-key.js';
import { type ClientClusterFlags, keyFlag } from '../client-flags.js';
import { timeoutFlag } from '../duration-flag.js';

/** The flags of every admin subcommand. */
export interface AdminFlags extends ClientClusterFlags {
  readonly timeout: number;
  readonly json?: boolean;
}

/** Adds the `AdminFlags` to a subcommand. */
export const withAdminFlags = (command: Command): Command =>
  command
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option('--timeout <ms>', 'how long to wait for a change to complete', timeoutFlag, 60_000)
    .option('--json', 'print one JSON object as the last line');

/** How long a node may take to answer a status request. */
export const answerTimeoutMs = 1000;

/** The error for a change that had no effect. */
export const refused = (why: string): UsageError => new UsageError(`Nothing was changed: ${why}.`);

/** A cluster's members and parameters as last read, and the means to change them. */
export interface Membership {
  readonly config: ClusterConfig;
  readonly office: MembershipAdmin;
  readonly told: MembershipView;
}

/** Reads the membership. If that fails, it throws the error for a refused key, or else `unreachable(why)`. */
export const readMembership = async (
  { config, office }: Omit<Membership, 'told'>,
  flags: AdminFlags,
  unreachable: (why: string) => UsageError,
  timeoutMs = answerTimeoutMs,
): Promise<Membership> => {
  let told = await office.ask(config, timeoutMs);
  // On a busy machine, looking up host names or the handshake can take all of the first attempt.
  if (E.isLeft(told) && flags.timeout >= 3 * timeoutMs) told = await office.ask(config, 2 * timeoutMs);
  if (E.isRight(told)) return { config, office, told: told.right };
  await assertClientKey(config, flags);
  throw unreachable(told.left);
};

/**
 * Submits a change and waits for it. Throws a `UsageError` if the cluster refuses it. After a timeout, `pending` says
 * what remains to be done: `advice`, unless the system knows more.
 */
export const submitChange = async (
  { config, office, told }: Membership,
  change: MemberChange,
  timeoutMs: number,
  advice = 'it continues in the background',
): Promise<{ readonly told: MembershipView; readonly pending: string | undefined }> => {
  const ended = await office.order(config, told, change, timeoutMs);
  if (E.isLeft(ended)) throw refused(ended.left);
  return { told: ended.right.told, pending: ended.right.late ? (ended.right.rest ?? advice) : undefined };
};

/** Warns if a change is still pending, and returns the command's exit code. */
export const reportPending = ({ timeout }: AdminFlags, pending: string | undefined): ExitCode => {
  if (pending === undefined) return exitCodes.ok;
  process.stderr.write(`ironkeel: the change was not confirmed within ${timeout} ms: ${pending}.\n`);
  return exitCodes.inconclusive;
};
