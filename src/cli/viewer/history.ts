/** Checks a history of client operations, and lays it out for the viewer. */
import { basename } from 'node:path';
import type { Linearizability, RecordedHistory } from '../../checks/linearizability/index.js';
import { fromFile } from '../../system/define/tools/input-file.js';
import { openFile } from '../../text/file.js';
import { counted } from '../../web/trace/trace.js';
import type { HistoryView, OperationView } from '../../web/viewer-model.js';
import { checkHistoryFile, type LincheckRequest } from '../commands/lincheck/report.js';

const textLengthMax = 500;

/** The rank of each call and each return. Operations that only touch are concurrent, so a call goes first on a tie. */
const ranksOf = ({ operations }: RecordedHistory): { readonly calls: number[]; readonly returns: number[] } => {
  const ends = operations.flatMap(({ calledAt, answer }, index) => [
    { time: calledAt, isReturn: false, index },
    ...(answer === undefined ? [] : [{ time: answer.time, isReturn: true, index }]),
  ]);
  ends.sort((a, b) => a.time - b.time || Number(a.isReturn) - Number(b.isReturn));
  const ranks = { calls: [] as number[], returns: [] as number[] };
  for (const [rank, { isReturn, index }] of ends.entries()) (isReturn ? ranks.returns : ranks.calls)[index] = rank;
  return ranks;
};

const ordersOf = (result: Linearizability): readonly (readonly number[])[] => {
  if (result.answer === 'linearizable') return result.linearizations.map(({ order }) => order);
  return result.answer === 'not' ? [result.explanation.partials[0]?.order ?? []] : [];
};

const explanationOf = (result: Linearizability, operations: readonly OperationView[]): readonly string[] => {
  if (result.answer === 'linearizable')
    return ['Every operation can take effect at one moment between its call and its return.'];
  if (result.answer === 'unknown') return [`The search ran out of ${result.limit} before it found a violation.`];
  const { partials, smallest, part, culprit, among } = result.explanation;
  const { text, client, part: key } = operations[culprit] as OperationView;
  const [longest] = partials;
  const isSubset = among.length < operations.filter((operation) => operation.part === key).length;
  return [
    `No order of the operations${part === undefined ? '' : ` on "${part}"`} explains ${text} of client ${client}.`,
    ...(isSubset ? [`${counted(among.length, 'operation')} are enough to show this, and only those are ordered.`] : []),
    ...(longest === undefined ? [] : [`The longest valid order has ${counted(longest.order.length, 'operation')}.`]),
    ...(smallest ? [] : ['An earlier operation may fail too: the search reached its limits.']),
  ];
};

/** Throws a `UsageError` if the history cannot be read. */
export const openHistory = (request: LincheckRequest): HistoryView => {
  const { history, model, judged } = checkHistoryFile(fromFile(request.path, openFile), request);
  const { result, words } = judged;
  const explanation = result.answer === 'not' ? result.explanation : undefined;
  const { calls, returns } = ranksOf(history);
  const positions = new Map(ordersOf(result).flatMap((order) => order.map((index, i) => [index, i + 1] as const)));
  const unplaced = new Set(explanation?.unplaced);
  // Some models order the operations on all keys together.
  const isByKey = result.answer === 'not' ? result.explanation.part !== undefined : result.parts > 1;
  const operations = history.operations.map(({ client, call, line }, index): OperationView => {
    const [text = '', end, position] = [words[index], returns[index], positions.get(index)];
    return {
      client,
      text: text.length > textLengthMax ? `${text.slice(0, textLengthMax)}...` : text,
      part: isByKey ? String(call.key ?? '') : '',
      call: calls[index] as number,
      ...(end !== undefined && { return: end }),
      ...(position !== undefined && { position }),
      ...(unplaced.has(index) && { isUnplaced: true }),
      ...(line !== undefined && { line }),
    };
  });
  const isVacuous = history.operations.every(({ answer }) => answer === undefined);
  const clients = new Set(operations.map(({ client }) => client)).size;
  const state = explanation?.partials[0]?.state;
  const failing = explanation && (unplaced.has(explanation.culprit) ? explanation.culprit : explanation.unplaced[0]);
  return {
    tag: 'history',
    heading: {
      kind: 'History',
      title: model,
      source: basename(request.path),
      facts: [`${counted(operations.length, 'operation')} of ${counted(clients, 'client')}`],
      notes: [],
    },
    answer: isVacuous ? 'unknown' : result.answer,
    explanation: isVacuous
      ? ['No operation completed, so there is nothing to check.']
      : explanationOf(result, operations),
    operations,
    ...(failing !== undefined && { failing }),
    ...(state !== undefined && { state }),
  };
};
