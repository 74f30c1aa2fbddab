/** Keeps the order of a connection's calls only on each key, with one pipeline for each owner. */
import { textOfKey } from '../../key-value/commands.js';
import { type Call, type CallResult, keysOf, settle } from './calls.js';
import type { Owners } from './owners.js';
import { Pipeline } from './pipeline.js';

export class KeyOrder {
  readonly #owners: Owners;
  readonly #onHeldBytes: (bytes: number) => void;
  readonly #pipelines = new Map<number, Pipeline>();
  /** The keys with unsettled calls, and the owner in whose pipeline those are. */
  readonly #busy = new Map<string, { readonly owner: number; calls: number }>();
  /** The calls from the first one whose keys are busy in another pipeline, as after a move. */
  #waiting: Call[] = [];
  #usesAllKeys = false;
  #heldBytes = 0;

  constructor(owners: Owners, onHeldBytes: (bytes: number) => void) {
    this.#owners = owners;
    this.#onHeldBytes = onHeldBytes;
  }

  add(call: Call): void {
    if (this.#waiting.length > 0 || !this.#starts(call)) this.#waiting.push(call);
  }

  close(): void {
    this.#waiting = [];
    for (const pipeline of this.#pipelines.values()) pipeline.close();
  }

  #starts(call: Call): boolean {
    if (this.#usesAllKeys || (call.tag === 'whole' && this.#busy.size > 0)) return false;
    const owner = this.#owners.shards.ownerOf(call.key);
    const keys = keysOf(call).map(textOfKey);
    if (keys.some((key) => (this.#busy.get(key)?.owner ?? owner) !== owner)) return false;
    for (const key of keys) this.#count(key, owner, 1);
    this.#usesAllKeys = call.tag === 'whole';
    const settled = (result: CallResult): void => {
      for (const key of keys) this.#count(key, owner, -1);
      if (call.tag === 'whole') this.#usesAllKeys = false;
      const blocked = this.#waiting.findIndex((next) => !this.#starts(next));
      this.#waiting.splice(0, blocked < 0 ? Infinity : blocked);
      settle(call, result);
    };
    this.#pipelineOf(owner).add({ ...call, settled });
    return true;
  }

  #count(key: string, owner: number, change: number): void {
    const entry = this.#busy.get(key) ?? { owner, calls: 0 };
    entry.calls += change;
    if (entry.calls === 0) this.#busy.delete(key);
    else this.#busy.set(key, entry);
  }

  #pipelineOf(owner: number): Pipeline {
    let pipeline = this.#pipelines.get(owner);
    if (pipeline === undefined) {
      let held = 0;
      pipeline = new Pipeline(this.#owners, 'key', (bytes) => {
        this.#heldBytes += bytes - held;
        held = bytes;
        this.#onHeldBytes(this.#heldBytes);
      });
      this.#pipelines.set(owner, pipeline);
    }
    return pipeline;
  }
}
