/**
 * Executes scripts as optimistic transactions. A round reads the keys, runs scripts on a copy, and commits their writes
 * if the keys are unchanged. Scripts that wait for the same keys share a round, so a busy key needs few commits.
 */

import { bytesOfKey, type Command, textOfKey } from '../../key-value/commands.js';
import { eventLoop } from '../../network/event-loop.js';
import { Gate, Turn } from '../../network/ports/memory/gate.js';
import { compact } from '../../spec/bytes.js';
import type { StoreAt } from '../backing.js';
import { aborted, refusalOf, storeError } from '../execution.js';
import type { KeyQueue } from '../key-queues.js';
import { observeKeys } from '../observe.js';
import { errorReply, type Reply } from '../resp-reply.js';
import { replyBytes } from '../slots.js';
import { type Condition, isOutage, type StoreFailure, type StoreSettlements } from '../store.js';
import { Changes, type Entries, type Entry, entryOf, writesOf } from './changes.js';
import { mebibytes, type NeedsKeys, overBudget, type Refusal, type Stopped, stopped } from './jobs.js';
import type { Step } from './steps.js';
import type { ScriptRunner } from './workers.js';

/** Each key takes two reads, and a store takes 65,536 at once. */
const keysMax = 32_768;

/** A round takes no further task after this time, because a longer round is more likely to conflict. */
export const roundMsMax = 50;

/** A task that writes more commits alone, so that the store's size limit cannot fail other tasks with it. */
const sharedBytesMax = 16 * 1024;

/** While commits hold this much in writes and replies, a further large one is dropped, and runs again in its turn. */
const committingBytesMax = 8 * 2 ** 20;

/**
 * How long the keys rest after a commit. Without rests, the gateway closest to the data could commit back to back, and
 * every round of another gateway would conflict. The rare long rest is for a much slower gateway.
 */
const restMsAfter = (roundMs: number): number => {
  const draw = eventLoop.random();
  const rounds = draw < 1 / 256 ? 16 : draw < 1 / 16 ? 2 : 0;
  return Math.min(rounds * roundMs, 250);
};

/** Steps that take effect together. */
export interface Task {
  readonly steps: readonly Step[];
  /** Builds the reply from one reply per step. */
  readonly reply: (replies: readonly Reply[]) => Reply;
  /** The conditions of WATCH. */
  readonly watched: readonly Condition[];
  /** The store, as the client's connection uses it. */
  readonly at: StoreAt;
  readonly refusal: Refusal;
  /** The most that the steps may return together, and the most that they may write. */
  readonly bytesMax: number;
}

/** The unanswered tasks on one set of keys, in order. A task with watched keys is alone in its group. */
interface Group {
  readonly keys: readonly Uint8Array[];
  readonly tasks: Map<Task, (reply: Reply) => void>;
}

/** What some tasks reply and write, provided that their commit succeeds. */
interface Batch {
  readonly replies: ReadonlyMap<Task, Reply>;
  readonly written: Entries;
  /** The size of the writes and the replies. */
  readonly bytes: number;
}

type RoundResult = 'wrote' | 'wroteNothing' | 'storeFailed';

const answer = ({ tasks }: Group, task: Task, reply: Reply): void => {
  tasks.get(task)?.(reply);
  tasks.delete(task);
};

/** `aborted`: a watched key has changed. `conflict`: another key has. In both cases nothing was written. */
const commit = async (
  { session }: StoreAt,
  writes: readonly Command[],
  conditions: readonly Condition[],
  watched: readonly Condition[],
): Promise<'committed' | 'conflict' | 'aborted' | StoreFailure> => {
  const ended = await new Promise<StoreSettlements>((settle) =>
    session.all(writes, [...watched, ...conditions], settle),
  );
  if (ended.tag === 'failed') return ended;
  if (ended.outcomes !== null) return 'committed';
  if (watched.length === 0) return 'conflict';
  // The store does not say which condition failed.
  const checked = await new Promise<StoreSettlements>((settle) => session.all([], watched, settle));
  if (checked.tag === 'failed') return checked;
  return checked.outcomes === null ? 'aborted' : 'conflict';
};

const commitError = (failure: StoreFailure): Reply => {
  const reply = storeError(failure);
  return reply.tag === 'error' && failure.error.known !== 'not executed' ? { ...reply, mayHaveCommitted: true } : reply;
};

/** The scripts of one gateway that are in flight. */
export class ScriptScheduler {
  readonly #workers: ScriptRunner;
  readonly #newQueue: () => KeyQueue;
  /** The groups that have not started, by their keys. */
  readonly #open = new Map<string, Group>();
  readonly #committing = new Gate(committingBytesMax);

  /** `newQueue` returns a place in the gateway's queues of keys. */
  constructor(workers: ScriptRunner, newQueue: () => KeyQueue) {
    this.#workers = workers;
    this.#newQueue = newQueue;
  }

  /** Executes a task at most once. */
  execute(task: Task): Promise<Reply> {
    return new Promise((resolve) => this.#enqueue(task, resolve));
  }

  #enqueue(task: Task, resolve: (reply: Reply) => void): void {
    const names = [...new Set(task.steps.flatMap(({ keys }) => [...keys]))].sort();
    const keys = names.map(bytesOfKey);
    const absent = keys.map((key) => ({ key, value: null }));
    const refused =
      keys.length > keysMax
        ? errorReply(`ERR the script has ${keys.length} keys, and the limit is ${keysMax}; nothing was executed`)
        : refusalOf([...absent, ...task.watched], task.at.store);
    // Tasks without keys have nothing to share, and must not wait for a slow one.
    const isShared = keys.length > 0 && task.watched.length === 0;
    const name = isShared ? names.map((key) => `${key.length}:${key}`).join('') : '';
    const open = this.#open.get(name);
    if (refused !== undefined) resolve(refused);
    else if (open !== undefined) open.tasks.set(task, resolve);
    else {
      const group: Group = { keys, tasks: new Map([[task, resolve]]) };
      if (isShared) this.#open.set(name, group);
      void this.#serve(group, name, task.at);
    }
  }

  async #serve(group: Group, name: string, { store }: StoreAt): Promise<void> {
    const queue = this.#newQueue();
    await queue.enter(group.keys);
    this.#open.delete(name);
    // A client's session drops its callbacks when the client disconnects, which would strand the rest of the group.
    const session = store.session();
    let result: RoundResult = 'wroteNothing';
    let onGranted = (): void => undefined;
    const turn = new Turn(this.#committing, () => onGranted());
    for (;;) {
      for (const task of group.tasks.keys()) {
        const refused = task.refusal();
        if (refused !== undefined) answer(group, task, errorReply(refused.message));
      }
      const [first] = group.tasks.keys();
      if (first === undefined) break;
      const startMs = eventLoop.nowMs();
      // The values that are read count against the memory of the first task's connection.
      result = await this.#round(group, { ...first.at, session }, first.watched, turn);
      if (turn.isWaiting) await new Promise<void>((resolve) => (onGranted = resolve));
      else turn.end();
      const restMs = result === 'wrote' ? restMsAfter(eventLoop.nowMs() - startMs) : 0;
      if (restMs > 0) await new Promise<void>((resolve) => eventLoop.setTimeout(resolve, restMs));
    }
    turn.end();
    session.close();
    queue.leave(result === 'storeFailed');
  }

  /** Answers the group's first tasks. After a conflict, or while `turn` waits, they stay in the group. */
  async #round(group: Group, at: StoreAt, watched: readonly Condition[], turn: Turn): Promise<RoundResult> {
    const read = await observeKeys(at, group.keys);
    if (read.tag === 'failed') {
      const { message } = read.error;
      const reply = errorReply(
        isOutage(message) ? message : `ERR the script was not run because reading its keys failed (${message})`,
      );
      for (const task of group.tasks.keys()) answer(group, task, reply);
      return 'storeFailed';
    }
    const entries = read.observations.map(
      ({ key, value, ttlMs }) => [textOfKey(key), entryOf(value && compact(value), ttlMs)] as const,
    );
    const { replies, written, bytes } = await this.#runTasks(group, new Map(entries), at.store.valueBytesMax);
    if (replies.size === 0) return 'wroteNothing';
    const writes = writesOf(written);
    const conditions = read.observations.map(({ condition }) => condition);
    // Several keys may have been read at different moments, so even a result without writes must be validated. A
    // sharded store also reads a key's value and its TTL separately.
    const isOneRead = conditions.length <= 1 && !(at.store.apart === true && read.observations[0]?.value);
    if (writes.length > 0 || watched.length > 0 || !isOneRead) {
      if (bytes > sharedBytesMax && !turn.take(bytes)) return 'wroteNothing';
      const ended = await commit(at, writes, conditions, watched);
      if (ended === 'conflict') return 'wroteNothing';
      if (ended !== 'committed') {
        // A commit that timed out may have taken effect. Another round would then apply the scripts twice.
        for (const task of replies.keys()) answer(group, task, ended === 'aborted' ? aborted : commitError(ended));
        return ended === 'aborted' ? 'wroteNothing' : 'storeFailed';
      }
    }
    for (const [task, reply] of replies) answer(group, task, reply);
    return writes.length > 0 ? 'wrote' : 'wroteNothing';
  }

  /** Runs the group's first tasks in turn, each on the result of the last. */
  async #runTasks(group: Group, entries: Map<string, Entry>, valueBytesMax: number): Promise<Batch> {
    const written = new Map<string, Entry>();
    const replies = new Map<Task, Reply>();
    const endMs = eventLoop.nowMs() + roundMsMax;
    let bytes = 0;
    for (const [task, resolve] of group.tasks) {
      const changes = new Changes(entries, valueBytesMax);
      const result = await this.#attempt(task, changes);
      if (result.tag === 'stopped') answer(group, task, errorReply(result.message));
      else if (result.tag === 'needsKeys') {
        group.tasks.delete(task);
        this.#enqueue(task, resolve);
      } else {
        const isLarge = changes.bytes > sharedBytesMax;
        if (isLarge && replies.size > 0) break;
        for (const [key, entry] of changes.written) {
          entries.set(key, entry);
          written.set(key, entry);
        }
        replies.set(task, result);
        bytes += changes.bytes + replyBytes(result);
        if (isLarge) break;
      }
      if (eventLoop.nowMs() > endMs) break;
    }
    return { replies, written, bytes };
  }

  async #attempt(task: Task, changes: Changes): Promise<Reply | NeedsKeys | Stopped> {
    const { keyBytesMax, valueBytesMax } = task.at.store;
    const context = { workers: this.#workers, limits: { keyBytesMax, valueBytesMax }, refusal: task.refusal };
    const replies: Reply[] = [];
    let room = task.bytesMax;
    for (const step of task.steps) {
      const result = await step.run(changes, context);
      if (result.tag === 'stopped' || result.tag === 'needsKeys') return result;
      if (changes.isOverBudget) return overBudget;
      room -= replyBytes(result);
      if (room < 0) return stopped(`returned more than ${mebibytes(task.bytesMax)}`);
      if (changes.bytes > task.bytesMax) return stopped(`wrote more than ${mebibytes(task.bytesMax)}`);
      replies.push(result);
    }
    return task.reply(replies);
  }
}
