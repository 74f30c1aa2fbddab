/** Translates each application's requests and replies for its linearizability model. */
import { areCostly } from '../../../checks/key-value/costly.js';
import { callOf, resultOf } from '../../../checks/key-value/recorded.js';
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
import { isOverBudget } from '../../../key-value/budget.js';
import { isOutOfMemory } from '../../../key-value/quota.js';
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
  /** The model's operations for a request; `undefined` if the application refuses it as malformed. */
  readonly calls: (request: Uint8Array) => readonly Call[] | undefined;
  /** The result of each of those operations; `undefined` if none was executed. */
  readonly results: (request: Uint8Array, reply: Uint8Array) => readonly Result[] | undefined;
  /** Adds a non-linearizable operation, as a self-test of the checker. */
  readonly spoil: (recorder: HistoryRecorder<Call, Result>) => void;
}

/**
 * The model checks each key separately, so an `all` becomes concurrent calls, and its atomicity is left to the judge.
 * Its expected values count as reads. Commands on the whole key space are omitted, and `KeyVersions` checks versions.
 */
const kvCalls = (command: KvOperation): readonly Call[] => {
  if (!('commands' in command)) return 'key' in command ? [callOf(command)] : [];
  if (areCostly(command.commands)) return [];
  return [...command.expected.map(({ key }) => callOf({ tag: 'get', key })), ...command.commands.map(callOf)];
};

/** The reply kind of each command. The model itself rejects errors that a command cannot have. */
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
  if (isOutOfMemory(command, reply) || isOverBudget(command, reply)) return undefined;
  if (!('commands' in command)) return 'key' in command ? [keyResult(command, reply)] : [];
  // `allIf` is refused before the switch to protocol version 2.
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
