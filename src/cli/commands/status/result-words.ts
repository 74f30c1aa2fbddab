/** The lines of `status` about the confirmation of a service's results. */
import type { NodeView } from '../../../tools/status/cluster-view.js';
import { deadlockAdvice, differenceWords, disputeAdvice } from '../../../tools/status/result-watch.js';

type Results = NonNullable<NodeView['results']>;

const idsWhere = (nodes: readonly NodeView[], test: (results: Results) => boolean): string =>
  nodes.flatMap(({ id, results }) => (results !== undefined && test(results) ? [id] : [])).join(', ');

/** Empty while every node has the setting that is in effect. */
export const resultWords = (nodes: readonly NodeView[]): string => {
  const awaiting = idsWhere(nodes, ({ isAwaited }) => isAwaited);
  if (awaiting !== '') return `Requests wait on ${awaiting} until all members have started to confirm results.\n`;
  const off = idsWhere(nodes, ({ isOn, isWanted }) => isOn && !isWanted);
  if (off !== '') return `Results are confirmed, although confirmResults is false on ${off}.\n`;
  const on = idsWhere(nodes, ({ isOn, isWanted }) => !isOn && isWanted);
  return on === '' ? '' : `Results are not confirmed yet, although confirmResults is true on ${on}.\n`;
};

const deadlocksIn = (nodes: readonly NodeView[]) => nodes.flatMap(({ results }) => results?.deadlock ?? []);

/** The problem of a cluster in which no majority agrees, if it has it. */
export const disputeProblem = (nodes: readonly NodeView[]): string | undefined => {
  const sides = nodes.flatMap(({ id, results }) =>
    results?.isDisputed ? [`${id} differs ${differenceWords(results)}`] : [],
  );
  if (sides.length === 0) return undefined;
  const [deadlock] = deadlocksIn(nodes);
  const advice = deadlock === undefined ? disputeAdvice : deadlockAdvice(deadlock);
  return `no majority has computed the same results, so clients get none: ${sides.join('; ')}. ${advice}`;
};

/** Why `ironkeel resolve` must not fail `batch`; `undefined` if the cluster is stuck on it. */
export const resolveObjection = (nodes: readonly NodeView[], batch: number): string | undefined => {
  const [deadlock] = deadlocksIn(nodes);
  if (deadlock === undefined) {
    if (nodes.some(({ results }) => results?.failedBatch === batch)) return `batch ${batch} has already failed`;
    return nodes.some(({ results }) => results?.isDisputed)
      ? 'the replicas can still end their dispute themselves, or too few of them run. Wait until ironkeel status names this command'
      : 'no node that answered has a dispute';
  }
  if (deadlock.batch !== batch) return `the cluster is stuck on batch ${deadlock.batch}, and not on batch ${batch}`;
  // Only the network may be at fault, and such a member knows whether it has acknowledged the batch.
  const isAhead = ({ id, results, state }: NodeView): boolean =>
    deadlock.absent.includes(id) && results !== undefined && state === 'up';
  const running = nodes.filter(isAhead).map(({ id }) => id);
  return running.length === 0 ? undefined : `${running.join(' and ')} can decide, once the other members can reach it`;
};
