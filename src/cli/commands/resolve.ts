/** `ironkeel resolve`: fails the batch on which a service's replicas disagree, while the other members are lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { openMonitor } from '../../cluster/registry/tool-context.js';
import { assertAdministratorKey } from '../../define/tools/refused-key.js';
import { conclude, wholeFlag } from '../../platform/outcome.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { NodeView } from '../../tools/status/cluster-view.js';
import { loadAsClient } from '../client-flags.js';
import { type AdminFlags, answerTimeoutMs, refused, reportPending, withAdminFlags } from './admin.js';
import { resolveObjection } from './status/result-words.js';

/** The interval between two attempts. A node forgets the command after two seconds. */
const pollMs = 250;

const notTaken =
  'no replica has reported that the batch failed. Replicas accept admin commands only from the addresses and keys in their own configuration files. Check ironkeel status';

const resolve = async (flags: AdminFlags & { readonly batch: number }): Promise<void> => {
  const { batch, timeout } = flags;
  const loaded = await loadAsClient(flags);
  const { config, system } = loaded;
  const failBatch = (await system.members?.())?.failBatch;
  if (failBatch === undefined) throw refused(`the system ${system.name} cannot fail a batch`);
  await assertAdministratorKey(config, flags);
  const monitor = await openMonitor(loaded, { userData: false, withShards: false });
  try {
    const look = async (): Promise<readonly NodeView[]> => (await monitor.poll(answerTimeoutMs)).nodes;
    const hasFailed = (nodes: readonly NodeView[]): boolean =>
      nodes.some(({ results }) => results?.failedBatch === batch);
    let nodes = await look();
    const objection = resolveObjection(nodes, batch);
    if (objection !== undefined) throw refused(objection);
    const targets = nodes.flatMap(({ address, results }) =>
      results?.deadlock === undefined ? [] : [address as EndPoint],
    );
    for (const deadlineMs = performance.now() + timeout; !hasFailed(nodes) && performance.now() < deadlineMs;) {
      const sent = await failBatch(config, targets, batch);
      if (E.isLeft(sent)) throw refused(sent.left);
      await sleep(pollMs);
      nodes = await look();
    }
    const failed = hasFailed(nodes);
    const json = flags.json === true;
    if (failed && !json)
      process.stdout.write(`Batch ${batch} has failed. The replicas continue from the state before it.\n`);
    const exitCode = reportPending(flags, failed ? undefined : notTaken);
    conclude({ command: 'resolve', exitCode, json, fields: { batch, hasFailed: failed } });
  } finally {
    await monitor.close();
  }
};

/** Adds `resolve` to the command line. */
export const registerResolve = (program: Command): void => {
  withAdminFlags(
    program
      .command('resolve')
      .description(
        "Fail the batch on which a service's replicas disagree, if the members that could decide are lost. Applies only to an engine before its switch to protocol version 10, and not to raft(api) or primaryBackup. Changes nothing unless status names that batch.",
      )
      .requiredOption('--batch <number>', 'the batch that status names', wholeFlag('--batch', 1)),
  ).action(resolve);
};
