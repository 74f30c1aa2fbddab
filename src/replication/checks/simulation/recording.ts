/** What the models of linearizability (counter, table) are told of the requests to each application. */
import {
  type Call,
  type HistoryRecorder,
  type HistoryVerdict,
  judgeRecorded,
  judgeRecordedBy,
  type Result,
  type RunJudgement,
  spoil,
  tableModelOf,
} from '../../../checks/linearizability/index.js';
import { isOutOfMemory } from '../../../key-value/quota.js';
import { callOf, resultOf } from '../../../key-value/recorded.js';
import { E } from '../../../spec/prelude.js';
import type { AnyApplication } from '../../shared/application.js';
import { counter, decodeCount } from '../../shared/applications/counter.js';
import { kv, stateKey } from '../../shared/applications/kv.js';
import {
  decodeReply,
  type KvKeyCommand,
  type KvKeyReply,
  type KvOperation,
  type KvReply,
  operationCodec,
  valueBytesMax,
} from '../../shared/applications/kv-commands.js';
import { moduleRecording } from './module-application.js';

/** An application as a model sees it. */
export interface Recording {
  readonly judge: (recorder: HistoryRecorder<Call, Result>, judgement: RunJudgement) => HistoryVerdict;
  /**
   * What a request asks, an operation of the model each; undefined for a request that the application refuses, whoever
   * sent it.
   */
  readonly calls: (request: Uint8Array) => readonly Call[] | undefined;
  /** What a reply to such a request tells of each of its calls; undefined: that none of them was executed. */
  readonly results: (request: Uint8Array, reply: Uint8Array) => readonly Result[] | undefined;
  /** Records what no order of the operations explains. */
  readonly spoil: (recorder: HistoryRecorder<Call, Result>) => void;
}

/**
 * The model judges key by key, so that the commands of `all` are told apart: they share a call and a return, and what
 * happens between two of them is the judge's. What `all` expects was found so where it took place. Nothing is said of
 * commands that concern all keys, and `KeyVersions` judges versions.
 */
const kvCalls = (command: KvOperation): readonly Call[] => {
  if (!('commands' in command)) return 'key' in command ? [callOf(command)] : [];
  return [...command.expected.map(({ key }) => callOf({ tag: 'get', key })), ...command.commands.map(callOf)];
};

/** The kinds of replies that a command can have; an error that its command cannot have is told apart by the model. */
const replyTags: Readonly<Record<KvKeyCommand['tag'], KvReply['tag']>> = {
  get: 'value',
  length: 'length',
  ttl: 'ttl',
  delete: 'done',
  set: 'done',
  setWithTtl: 'done',
  compareAndSet: 'done',
  expire: 'done',
  increment: 'number',
  append: 'number',
  overwrite: 'number',
  add: 'sum',
};

const keyResult = ({ tag }: KvKeyCommand, reply: KvReply | undefined): Result => {
  if (reply?.tag === 'refused') return { error: reply.error };
  const isRight = reply?.tag === replyTags[tag] || reply?.tag === 'failed';
  return isRight ? resultOf(reply as KvKeyReply) : { error: `a reply of the kind "${reply?.tag}"` };
};

const kvResults = (command: KvOperation, bytes: Uint8Array): readonly Result[] | undefined => {
  const decoded = decodeReply(bytes);
  if (E.isLeft(decoded)) return kvCalls(command).map(() => ({ error: 'UNREADABLE_REPLY' }));
  const reply = decoded.right;
  if (isOutOfMemory(command, reply)) return undefined;
  if (!('commands' in command)) return 'key' in command ? [keyResult(command, reply)] : [];
  // Before the switch.
  if (command.tag === 'allIf' && reply.tag === 'refused') return undefined;
  if (reply.tag !== 'all') return kvCalls(command).map(() => ({ error: `a reply of the kind "${reply.tag}"` }));
  if (reply.replies === null) return undefined;
  const { replies } = reply;
  const found = command.expected.map(({ value }): Result => (value === null ? null : stateKey(value)));
  return [...found, ...command.commands.map((one, i) => keyResult(one, replies[i]))];
};

const kvCommandIn = (request: Uint8Array): KvOperation | undefined => {
  const command = operationCodec.decode(request);
  return E.isLeft(command) ? undefined : command.right;
};

/** The key-value application. */
const kvRecording: Recording = {
  judge: (...recorded) => judgeRecordedBy(tableModelOf(valueBytesMax), ...recorded),
  calls: (request) => {
    const command = kvCommandIn(request);
    return command && kvCalls(command);
  },
  results: (request, reply) => {
    const command = kvCommandIn(request);
    return command === undefined ? [] : kvResults(command, reply);
  },
  spoil: (recorder) => spoil(recorder, 'table'),
};

const incrementCall: Call = { op: 'increment', args: [] };

/** The counter. */
const counterRecording: Recording = {
  judge: (...recorded) => judgeRecorded('counter', ...recorded),
  calls: () => [incrementCall],
  results: (_, reply) => {
    const count = decodeCount(reply);
    return [E.isLeft(count) ? { error: 'UNREADABLE_REPLY' } : count.right];
  },
  spoil: (recorder) => spoil(recorder, 'counter'),
};

/** How the histories of clients of `app` are recorded. */
export const recordingOf = (app: AnyApplication): Recording => {
  if (app.name === counter.name) return counterRecording;
  return app.name === kv.name ? kvRecording : moduleRecording(app);
};
