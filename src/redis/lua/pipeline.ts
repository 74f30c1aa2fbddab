/**
 * The scripts that one connection has sent in a row. They run in order and commit in batches, so that a pipeline shares
 * its disk syncs. Each script gets the reply that it would get alone: a batch that is refused as a whole is split.
 */

import { eventLoop } from '../../network/event-loop.js';
import { E } from '../../spec/prelude.js';
import type { StoreAt } from '../backing.js';
import { errorReply, loadingReply, ok, type Reply } from '../resp-reply.js';
import { replyBytes } from '../slots.js';
import type { Changes } from './changes.js';
import { type NeedsKeys, type Stopped, stopped } from './jobs.js';
import { roundMsMax } from './scheduler.js';
import type { Caller, Scripts } from './scripts.js';
import { replyStep, type Step, type StepContext } from './steps.js';

/** A batch reads all its keys, and their sizes are unknown. It starts with few, and grows while they are small. */
const [batchKeysFirst, batchKeysMax, readBytesMax] = [8, 256, 1024 * 1024];

/** A batch takes no further script once its writes or its replies have this size. */
const batchBytesMax = 64 * 1024;

/** Many keys conflict more often than few, so a batch of different keys is split after this many attempts. */
const attemptsMax = 2;

/** The part of a connection that its pipeline uses. */
interface Connection extends Caller {
  readonly scripts: Scripts;
  readonly replyBytesMax: number;
  store(): E.Either<string, StoreAt>;
}

interface Call {
  readonly prepare: () => Promise<Step | Reply>;
  readonly resolve: (reply: Reply) => void;
  step?: Step;
}

/** Which scripts may share a commit. Each refusal narrows it, until the pipeline is empty. */
type Sharing = 'anyKeys' | 'sameKeys' | 'nothing';

const keysOf = ({ step }: Call): readonly string[] => [...(step?.keys ?? [])];

/** Several scripts as one step. An attempt runs at least the first, and leaves the rest to the next batch. */
class Batch implements Step {
  /** Those of the last attempt. They count only if it has committed. */
  replies: Reply[] = [];
  /** The size of the values that it has read. */
  readBytes = 0;
  readonly #calls: readonly Call[];
  #attemptsLeft: number;

  constructor(calls: readonly Call[], sharing: Sharing) {
    this.#calls = calls;
    this.#attemptsLeft = sharing === 'anyKeys' && calls.length > 1 ? attemptsMax : Infinity;
  }

  get keys(): readonly string[] {
    return this.#calls.flatMap(keysOf);
  }

  async run(changes: Changes, context: StepContext): Promise<Reply | NeedsKeys | Stopped> {
    this.replies = [];
    if (this.#attemptsLeft-- <= 0) return stopped('conflicted with other clients');
    this.readBytes = [...new Set(this.keys)].reduce((sum, key) => sum + (changes.get(key)?.value?.length ?? 0), 0);
    const endMs = eventLoop.nowMs() + roundMsMax;
    let bytes = 0;
    for (const call of this.#calls) {
      const result = await (call.step as Step).run(changes, context);
      if (result.tag === 'needsKeys') return this.replies.length === 0 ? result : ok;
      if (result.tag === 'stopped' && this.#calls.length === 1) return result;
      const reply = result.tag === 'stopped' ? errorReply(result.message) : result;
      // A script that was killed must not start again when the batch is retried.
      if (result.tag === 'stopped') call.step = replyStep(reply);
      this.replies.push(reply);
      bytes += replyBytes(reply);
      if (Math.max(bytes, changes.bytes) > batchBytesMax || eventLoop.nowMs() > endMs) break;
    }
    return ok;
  }
}

/** One connection's unanswered scripts. */
export class ScriptPipeline {
  readonly #calls: Call[] = [];
  #isRunning = false;

  /** Queues a script. `prepare` is called in order, because an EVALSHA may depend on the EVAL before it. */
  add(prepare: Call['prepare'], connection: Connection): Promise<Reply> {
    return new Promise((resolve) => {
      this.#calls.push({ prepare, resolve });
      if (!this.#isRunning) void this.#run(connection);
    });
  }

  async #run(connection: Connection): Promise<void> {
    this.#isRunning = true;
    let sharing: Sharing = 'anyKeys';
    let keysMax = batchKeysFirst;
    while (this.#calls.length > 0) {
      // The connection reads the rest of its pipeline meanwhile.
      await connection.earlierCommands();
      const calls = await this.#nextCalls(sharing, keysMax);
      const batch = new Batch(calls, sharing);
      const at = connection.store();
      const task = { steps: [batch], reply: () => ok, watched: [], bytesMax: connection.replyBytesMax };
      const ended = E.isLeft(at)
        ? loadingReply(at.left)
        : await connection.scripts.execute({ ...task, at: at.right }, connection);
      keysMax = batch.readBytes > readBytesMax ? 1 : Math.min(2 * keysMax, batchKeysMax);
      if (ended.tag !== 'error') this.#answer(batch.replies);
      else if (calls.length === 1) this.#answer([ended]);
      else if (ended.mayHaveCommitted === true) this.#answer(batch.replies.map(() => ended));
      else sharing = sharing === 'anyKeys' ? 'sameKeys' : 'nothing';
    }
    this.#isRunning = false;
  }

  #answer(replies: readonly Reply[]): void {
    for (const reply of replies) this.#calls.shift()?.resolve(reply);
  }

  async #nextCalls(sharing: Sharing, keysMax: number): Promise<readonly Call[]> {
    const keys = new Set<string>();
    let count = 0;
    for (const call of sharing === 'nothing' ? this.#calls.slice(0, 1) : this.#calls) {
      const prepared = call.step ?? (await call.prepare());
      call.step = 'tag' in prepared ? replyStep(prepared) : prepared;
      const room = Math.max(sharing === 'anyKeys' ? keysMax : 0, keys.size);
      for (const key of keysOf(call)) keys.add(key);
      if (count > 0 && keys.size > room) break;
      count++;
    }
    return this.#calls.slice(0, count);
  }
}
