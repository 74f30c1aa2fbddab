/** Reports the confirmation of a service's results to operators. */
import type { ConfirmationStatus } from '../../node/confirmation/confirmation.js';
import type { ReportedState } from '../../operations/admin/reports/report.js';
import { printable } from '../../platform/text/printable.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Log } from './events.js';

type Results = NonNullable<ReportedState['results']>;

export const reportedResults = (status: ConfirmationStatus, nameOf: (address: EndPoint) => string): Results => ({
  ...status,
  heldMs: Math.round(status.heldMs),
  differences: status.differences.map((difference) => ({ ...difference, peer: nameOf(difference.peer) })),
  deadlock: status.deadlock && { batch: status.deadlock.batch, absent: status.deadlock.absent.map(nameOf) },
  failedBatch: status.failedBatch,
});

/** Why the node admits no requests; `undefined` if it does. */
export const whyNoResults = (status: ConfirmationStatus | undefined): string | undefined => {
  if (status?.isDisputed === true) return 'no majority has computed the same results: run ironkeel status';
  return status?.isAwaited === true
    ? 'the new cluster has not started to confirm results: start all members'
    : undefined;
};

/** Such as `from b since batch 57 (sell), and from c since batch 58 (book)`. */
export const differenceWords = ({ differences }: Pick<Results, 'differences'>): string =>
  differences
    .map(({ peer, batch, lastBatch, request }) => {
      const first = `batch ${batch}${request === undefined ? '' : ` (${printable(request)})`}`;
      if (batch === 0) return `from ${peer} since batch ${lastBatch} or earlier`;
      return `from ${peer} since ${first}${lastBatch === batch ? '' : ` or a later one up to ${lastBatch}`}`;
    })
    .join(', and ') || 'from a member that is down';

/** What to do while no majority agrees. */
export const disputeAdvice =
  'Start the members that are down, with the intended code and inputs. If that gives no majority, follow "No majority agrees" in docs/repair.md';

/** What to do once only an absent member or an operator can end the dispute. */
export const deadlockAdvice = ({ batch, absent }: NonNullable<Results['deadlock']>): string => {
  const command = `run ironkeel resolve --batch ${batch} with this --config`;
  if (absent.length === 0)
    return `The members have changed since then. To continue, ${command}. That fails the batch, and loses any result of it that a former member has acknowledged`;
  const names = absent.join(' or ');
  return `Start ${names} with the intended code and inputs. If that is not possible, ${command}. That fails the batch, and loses any result of it that ${names} has acknowledged`;
};

/** Returns the function to call with each new status. */
export const watchResults = (log: Log, nameOf: (address: EndPoint) => string): ((now: ConfirmationStatus) => void) => {
  let wasOn = false;
  let reported = '';
  let failed: { readonly batch: number | undefined } | undefined;
  return (status) => {
    const batch = status.failedBatch;
    // The first status may name a batch that failed in an earlier process.
    if (batch !== undefined && failed !== undefined && batch !== failed.batch)
      log('warn', 'batchFailed', {
        batch,
        message: `no majority had the same result of batch ${batch}, so its requests have failed, and the replicas continue from the state before it. The service is not deterministic, or the builds or machines differ`,
      });
    failed = { batch };
    if (status.isOn !== wasOn) log('info', 'confirmResults', { isOn: status.isOn });
    wasOn = status.isOn;
    const results = reportedResults(status, nameOf);
    const words = status.isDisputed ? differenceWords(results) : '';
    if (words === reported) return;
    reported = words;
    if (words === '') log('info', 'resultsAgree', { message: 'the results of this node are no longer disputed' });
    else
      log('error', 'resultsDiffer', {
        peers: results.differences.map(({ peer }) => peer),
        batch: Math.min(...results.differences.map(({ batch }) => batch)),
        message: `no majority has computed the same results, so clients get none. This node differs ${words}. ${disputeAdvice}`,
      });
  };
};
