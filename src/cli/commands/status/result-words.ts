/** The lines of `status` about the confirmation of a service's results. */
import type { NodeView } from '../../../system/monitoring/cluster-view.js';
import { differenceWords, disputeAdvice } from '../../../system/monitoring/result-watch.js';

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

/** The problem of a cluster in which no majority agrees, if it has it. */
export const disputeProblem = (nodes: readonly NodeView[]): string | undefined => {
  const sides = nodes.flatMap(({ id, results }) =>
    results?.isDisputed ? [`${id} differs ${differenceWords(results)}`] : [],
  );
  if (sides.length === 0) return undefined;
  return `no majority has computed the same results, so clients get none: ${sides.join('; ')}. ${disputeAdvice}`;
};
