/** Flags and helpers shared by the admin commands `member`, `parameter` and `group`. */

import type { Command } from 'commander';
import { assertClientKey } from '../../define/tools/refused-key.js';
import type { MemberChange, MembershipAdmin, MembershipView } from '../../operations/admin/membership-admin.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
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
    .option('--timeout <ms>', 'how long to wait for the nodes, and for a change to complete', timeoutFlag, 60_000)
    .option('--json', 'print one JSON object as the last line');

/** How long a node may take to answer a status request. */
export const answerTimeoutMs = 1000;

/** An attempt waits for every node, so a longer one would delay a command whose cluster has a stopped member. */
const attemptMsMax = 8000;

/** The error for a change that had no effect. */
export const refused = (why: string): UsageError => new UsageError(`Nothing was changed: ${why}.`);

/** A cluster's members and parameters as last read, and the means to change them. */
export interface Membership {
  readonly config: ClusterConfig;
  readonly office: MembershipAdmin;
  readonly told: MembershipView;
}

/**
 * Repeats `ask` until it succeeds or `--timeout` has passed. Each attempt gets twice the time, because a busy node may
 * need longer than the last one had. Throws a `UsageError` after the first attempt if the nodes refuse the key.
 */
export const askPatiently = async <A>(
  config: ClusterConfig,
  flags: AdminFlags,
  ask: (timeoutMs: number) => Promise<E.Either<string, A>>,
  firstMs = answerTimeoutMs,
): Promise<E.Either<string, A>> => {
  let answer = await ask(firstMs);
  if (E.isLeft(answer)) await assertClientKey(config, flags);
  for (let spentMs = firstMs, attempt = 1; E.isLeft(answer) && spentMs < flags.timeout; attempt++) {
    const ms = Math.min(firstMs * 2 ** attempt, attemptMsMax, flags.timeout - spentMs);
    if (attempt === 2)
      process.stderr.write(`ironkeel: ${answer.left}. Trying for up to ${flags.timeout} ms (--timeout).\n`);
    answer = await ask(ms);
    spentMs += ms;
  }
  return answer;
};

/** Reads the membership. If that fails, it throws the error for a refused key, or else `unreachable(why)`. */
export const readMembership = async (
  { config, office }: Omit<Membership, 'told'>,
  flags: AdminFlags,
  unreachable: (why: string) => UsageError,
  timeoutMs = answerTimeoutMs,
): Promise<Membership> => {
  const told = await askPatiently(config, flags, (ms) => office.ask(config, ms), timeoutMs);
  if (E.isRight(told)) return { config, office, told: told.right };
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
