/** Checks a history of client operations, and lays it out for the viewer. */
import { basename } from 'node:path';
import { callText, judgeByName, type Linearizability } from '../../checks/linearizability/index.js';
import { fromFile } from '../../define/tools/input-file.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { openFile } from '../../platform/text/file.js';
import { E } from '../../spec/prelude.js';
import { counted } from '../../web/trace/trace.js';
import type { HistoryView, OperationView, PartView } from '../../web/viewer-model.js';
import { type CheckedHistory, checkHistoryFile, type LincheckRequest, limitsOf } from '../commands/lincheck/report.js';
import { abbreviated } from './long-values.js';

const wholeTextLengthMax = 20_000;
const namedKeysMax = 5;

/** An operation of any outcome. */
interface Entry {
  readonly client: string;
  readonly key: string | undefined;
  readonly words: string;
  readonly calledAt: number;
  readonly returnedAt: number | undefined;
  readonly line: number | undefined;
}

/** The operations that were checked, under their indices, and then those that failed. */
const entriesOf = ({ history: { operations, failures = [] }, judged }: CheckedHistory): readonly Entry[] => [
  ...operations.map(({ call, answer, ...rest }, i) => ({
    ...rest,
    key: call.key,
    words: judged.words[i] ?? '',
    returnedAt: answer?.time,
  })),
  ...failures.map(({ call, ...rest }) => ({
    ...rest,
    key: call.key,
    words: callText(call, undefined).replace(/\?$/, 'failed'),
  })),
];

/** The rank of each call and each return. Operations that only touch are concurrent, so a call goes first on a tie. */
const ranksOf = (entries: readonly Entry[]): { readonly calls: number[]; readonly returns: number[] } => {
  const ends = entries.flatMap(({ calledAt, returnedAt }, index) => [
    { time: calledAt, isReturn: false, index },
    ...(returnedAt === undefined ? [] : [{ time: returnedAt, isReturn: true, index }]),
  ]);
  ends.sort((a, b) => a.time - b.time || Number(a.isReturn) - Number(b.isReturn));
  const ranks = { calls: [] as number[], returns: [] as number[] };
  for (const [rank, { isReturn, index }] of ends.entries()) (isReturn ? ranks.returns : ranks.calls)[index] = rank;
  return ranks;
};

/** The result for one part. Its numbers are indices into the whole history. */
interface Verdict {
  readonly name: string;
  readonly answer: PartView['answer'];
  readonly order: readonly number[];
  readonly unplaced: readonly number[];
  readonly failing?: number;
  readonly state?: string | undefined;
  readonly explain: (operations: readonly OperationView[]) => readonly string[];
}

const valid = (name: string, order: readonly number[]): Verdict => ({
  name,
  answer: 'linearizable',
  order,
  unplaced: [],
  explain: () => [],
});

const undecided = (name: string, limit: string): Verdict => ({
  name,
  answer: 'unknown',
  order: [],
  unplaced: [],
  explain: () => [`The search ran out of ${limit}${name === '' ? '' : ` on "${name}"`} before it found a violation.`],
});

/** The verdict on a part with `size` operations. `indexOf` maps the numbers in `result` to the whole history. */
const verdictOf = (name: string, size: number, result: Linearizability, indexOf: (i: number) => number): Verdict => {
  if (result.answer === 'unknown') return undecided(name, result.limit);
  if (result.answer === 'linearizable')
    return valid(name, result.linearizations.flatMap(({ order }) => order).map(indexOf));
  const { partials, smallest, part, culprit, among, unplaced } = result.explanation;
  const [longest] = partials;
  const explain = (operations: readonly OperationView[]): readonly string[] => {
    const { text, client } = operations[indexOf(culprit)] as OperationView;
    const isSubset = among.length < size;
    return [
      `No order of the operations${part === undefined ? '' : ` on "${part}"`} explains ${text} of client ${client}.`,
      ...(isSubset
        ? [`${counted(among.length, 'operation')} are enough to show this, and only those are ordered.`]
        : []),
      ...(longest === undefined ? [] : [`The longest valid order has ${counted(longest.order.length, 'operation')}.`]),
      ...(smallest ? [] : ['An earlier operation may fail too: the search reached its limits.']),
    ];
  };
  return {
    name,
    answer: 'not',
    order: (longest?.order ?? []).map(indexOf),
    unplaced: unplaced.map(indexOf),
    failing: indexOf(unplaced.includes(culprit) ? culprit : (unplaced[0] ?? culprit)),
    state: longest?.state,
    explain,
  };
};

/**
 * A verdict for each of `parts`, starting with the one that the check reported. A check ends at its first violation, so
 * the other keys are checked here, within `seconds` together.
 */
const verdictsOf = (
  { history, model, judged: { result } }: CheckedHistory,
  parts: ReadonlyMap<string, readonly number[]>,
  seconds: number,
): readonly Verdict[] => {
  if (parts.size === 1) return [...parts].map(([name, { length }]) => verdictOf(name, length, result, (i) => i));
  const deadlineMs = monotonicNowMs() + seconds * 1000;
  const checkedAlone = (name: string, indices: readonly number[]): Verdict => {
    const leftMs = deadlineMs - monotonicNowMs();
    const operations = indices.flatMap((index) => history.operations[index] ?? []);
    const judged = leftMs > 0 ? judgeByName(model, { ...history, operations }, limitsOf(leftMs / 1000)) : undefined;
    if (judged === undefined || E.isLeft(judged)) return undecided(name, 'time');
    return verdictOf(name, indices.length, judged.right.result, (i) => indices[i] as number);
  };
  if (result.answer === 'linearizable') return result.linearizations.map(({ part, order }) => valid(part ?? '', order));
  const reported = result.answer === 'not' ? [result.explanation.part] : result.unknownParts;
  const names = new Set(reported.map((name) => name ?? ''));
  return [
    ...[...names].map((name) => verdictOf(name, parts.get(name)?.length ?? 0, result, (i) => i)),
    ...[...parts].flatMap(([name, indices]) => (names.has(name) ? [] : [checkedAlone(name, indices)])),
  ];
};

const explanationOf = (answer: PartView['answer'], parts: readonly PartView[]): readonly string[] => {
  if (answer === 'linearizable')
    return ['Every operation can take effect at one moment between its call and its return.'];
  if (parts.length === 1) return [];
  const names = parts.flatMap((part) => (part.answer === answer ? [`"${part.name}"`] : []));
  const listed = [...names.slice(0, namedKeysMax), ...(names.length > namedKeysMax ? ['…'] : [])].join(', ');
  return [`It ${answer === 'not' ? 'fails' : 'is undecided'} on ${names.length} of ${parts.length} keys: ${listed}.`];
};

/** Throws a `UsageError` if the history cannot be read. */
export const openHistory = (request: LincheckRequest): HistoryView => {
  const checked = checkHistoryFile(fromFile(request.path, openFile), request);
  const { history, model } = checked;
  const { result } = checked.judged;
  const entries = entriesOf(checked);
  const words = entries.map((entry) => entry.words);
  const checkedCount = history.operations.length;
  // Some models order the operations on all keys together.
  const isByKey = result.answer === 'not' ? result.explanation.part !== undefined : result.parts > 1;
  const keys = entries.map(({ key }) => (isByKey ? (key ?? '') : ''));
  const indices = Map.groupBy(history.operations.keys(), (index) => keys[index] as string);
  const onlyFailed = [...new Set(keys)].filter((key) => !indices.has(key)).map((key) => valid(key, []));
  const verdicts = [...verdictsOf(checked, indices, request.timeLimit), ...onlyFailed];
  const { calls, returns } = ranksOf(entries);
  const positions = new Map(verdicts.flatMap(({ order }) => order.map((index, i) => [index, i + 1] as const)));
  const unplaced = new Set(verdicts.flatMap((verdict) => verdict.unplaced));
  const texts = abbreviated([...words, ...verdicts.map(({ state }) => state ?? '')]);
  const operations = entries.map(({ client, line }, index): OperationView => {
    const whole = words[index] ?? '';
    const end = returns[index];
    const position = positions.get(index);
    return {
      client,
      text: texts[index] as string,
      ...(whole !== texts[index] && whole.length <= wholeTextLengthMax && { wholeText: whole }),
      part: keys[index] as string,
      call: calls[index] as number,
      ...(end !== undefined && { return: end }),
      ...(position !== undefined && { position }),
      ...(unplaced.has(index) && { isUnplaced: true }),
      ...(index >= checkedCount && { isFailed: true }),
      ...(line !== undefined && { line }),
    };
  });
  const parts = verdicts.map(
    ({ name, answer, failing, state, explain }, i): PartView => ({
      name,
      answer,
      explanation: explain(operations),
      ...(failing !== undefined && { failing }),
      ...(state !== undefined && { state: texts[words.length + i] as string }),
    }),
  );
  const failing = parts.find((part) => part.failing !== undefined)?.failing;
  const answer = failing === undefined ? result.answer : 'not';
  const isVacuous = history.operations.every((operation) => operation.answer === undefined);
  const clients = new Set(operations.map(({ client }) => client)).size;
  parts.sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    tag: 'history',
    heading: {
      kind: 'History',
      title: model,
      source: basename(request.path),
      facts: [
        `${counted(operations.length, 'operation')} of ${counted(clients, 'client')}`,
        ...(history.failed === 0 ? [] : [`${history.failed} failed`]),
      ],
      notes: [],
    },
    answer: isVacuous ? 'unknown' : answer,
    explanation: isVacuous ? ['No operation completed, so there is nothing to check.'] : explanationOf(answer, parts),
    operations,
    parts,
    ...(failing !== undefined && { failing }),
  };
};
