/** Records a client's calls and results for the `table` linearizability model (docs/lincheck.md). */

import { callOf, textIn } from '../../../src/checks/key-value/recorded.js';
import type { Call, HistoryRecorder, Result } from '../../../src/checks/linearizability/index.js';
import { E } from '../../../src/spec/prelude.js';
import type { KeyCommand, When } from '../shared/commands.js';
import type { KvStoreClient, RequestError, RequestOptions } from './client.js';

type Answer<A> = Promise<E.Either<RequestError, A>>;

const valueText = (value: Uint8Array | null): Result => (value === null ? null : textIn(value));

const asItIs = <A extends Result>(result: A): Result => result;

interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Whether the request had no effect, for a reason that the per-key model cannot represent. */
const isUndone = (error: RequestError): boolean =>
  error.tag === 'Failed'
    ? error.error === 'KEYS_APART' || error.outOfMemory === true || error.overBudget === true
    : error.known === 'not executed';

/**
 * A client that records its requests. The recorder allows one call at a time per client name, so each concurrent
 * request gets its own name (a lane).
 */
export class RecordedKvStore {
  readonly #client: KvStoreClient;
  readonly #recorder: HistoryRecorder<Call, Result>;
  readonly #name: string;
  /** Lanes with no request in flight. */
  readonly #free: string[] = [];
  #lanes = 0;

  /** `name` must be unique among the recorder's clients. */
  constructor(client: KvStoreClient, recorder: HistoryRecorder<Call, Result>, name: string) {
    this.#client = client;
    this.#recorder = recorder;
    this.#name = name;
  }

  /** Calls and records `KvStoreClient.get`. */
  get(key: Uint8Array, options?: RequestOptions): Answer<Uint8Array | null> {
    return this.#told({ tag: 'get', key }, () => this.#client.get(key, options), valueText);
  }

  /** Calls and records `KvStoreClient.length`. */
  length(key: Uint8Array, options?: RequestOptions): Answer<number | null> {
    return this.#told({ tag: 'length', key }, () => this.#client.length(key, options), asItIs);
  }

  /** Calls and records `KvStoreClient.set`. */
  set(key: Uint8Array, value: Uint8Array, options?: RequestOptions & { readonly when?: When }): Answer<boolean> {
    const command: KeyCommand = { tag: 'set', key, value, when: options?.when ?? 'always' };
    return this.#told(command, () => this.#client.set(key, value, options), asItIs);
  }

  /** Calls and records `KvStoreClient.delete`. */
  delete(key: Uint8Array, options?: RequestOptions): Answer<boolean> {
    return this.#told({ tag: 'delete', key }, () => this.#client.delete(key, options), asItIs);
  }

  /** Calls and records `KvStoreClient.compareAndSet`. */
  compareAndSet(key: Uint8Array, old: Uint8Array | null, value: Uint8Array, options?: RequestOptions): Answer<boolean> {
    const command: KeyCommand = { tag: 'compareAndSet', key, old, value };
    return this.#told(command, () => this.#client.compareAndSet(key, old, value, options), asItIs);
  }

  /** Calls and records `KvStoreClient.increment`. */
  increment(key: Uint8Array, by = 1, options?: RequestOptions): Answer<number> {
    return this.#told({ tag: 'increment', key, by }, () => this.#client.increment(key, by, options), asItIs);
  }

  /** Calls and records `KvStoreClient.append`. */
  append(key: Uint8Array, value: Uint8Array, options?: RequestOptions): Answer<number> {
    return this.#told({ tag: 'append', key, value }, () => this.#client.append(key, value, options), asItIs);
  }

  /** Sets all values with `KvStoreClient.all`, and records each as a separate call. */
  async setAll(values: readonly [Pair, ...Pair[]], options?: RequestOptions): Answer<boolean> {
    const setOf = ({ key, value }: Pair) => ({ tag: 'set', key, value, when: 'always' }) as const;
    const [first, ...others] = values;
    const commands = [setOf(first), ...others.map(setOf)] as const;
    const begun = commands.map((command) => this.#begin(command));
    const answer = await this.#client.all(commands, options);
    for (const end of begun) end(answer, asItIs);
    return answer;
  }

  async #told<A>(command: KeyCommand, ask: () => Answer<A>, resultIn: (answer: A) => Result): Answer<A> {
    const end = this.#begin(command);
    const answer = await ask();
    end(answer, resultIn);
    return answer;
  }

  /** Records the call, and returns a function that records its result. */
  #begin(command: KeyCommand): <A>(answer: E.Either<RequestError, A>, resultIn: (answer: A) => Result) => void {
    const lane = this.#free.pop() ?? `${this.#name}.${++this.#lanes}`;
    const id = this.#recorder.call(lane, callOf(command));
    return (answer, resultIn) => {
      if (E.isRight(answer)) this.#recorder.returned(id, resultIn(answer.right));
      else if (isUndone(answer.left)) this.#recorder.failed(id);
      else if (answer.left.tag === 'Failed') this.#recorder.returned(id, { error: answer.left.error });
      else this.#recorder.gaveUp(id);
      this.#free.push(lane);
    };
  }
}
