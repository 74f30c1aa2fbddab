/**
 * What clients of IronKV ask and are told, recorded in the words of the table's model of linearizability
 * (docs/linearizability.md, `table`).
 */
import type { Call, HistoryRecorder, Result } from '../../../src/checks/linearizability/index.js';
import { callOf, textIn } from '../../../src/key-value/recorded.js';
import { E } from '../../../src/spec/prelude.js';
import type { KeyCommand, When } from '../shared/commands.js';
import type { KvStoreClient, RequestError, RequestOptions } from './client.js';

type Answer<A> = Promise<E.Either<RequestError, A>>;

const valueText = (value: Uint8Array | null): Result => (value === null ? null : textIn(value));

const asItIs = <A extends Result>(result: A): Result => result;

/** A value and where it goes. */
interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Whether nothing happened, for a reason that the model, which judges each key for itself, knows nothing of. */
const isUndone = (error: RequestError): boolean =>
  error.tag === 'Failed' ? error.error === 'KEYS_APART' || error.outOfMemory === true : error.known === 'not executed';

/**
 * A client whose requests are recorded, each of those under way in a lane of its own: a recorder's client asks one
 * thing at a time.
 */
export class RecordedKvStore {
  readonly #client: KvStoreClient;
  readonly #recorder: HistoryRecorder<Call, Result>;
  readonly #name: string;
  /** Lanes with nothing under way. */
  readonly #free: string[] = [];
  #lanes = 0;

  /** `name` is of this client alone, among those of the recorder. */
  constructor(client: KvStoreClient, recorder: HistoryRecorder<Call, Result>, name: string) {
    this.#client = client;
    this.#recorder = recorder;
    this.#name = name;
  }

  /** As the client's. */
  get(key: Uint8Array, options?: RequestOptions): Answer<Uint8Array | null> {
    return this.#told({ tag: 'get', key }, () => this.#client.get(key, options), valueText);
  }

  /** As the client's. */
  length(key: Uint8Array, options?: RequestOptions): Answer<number | null> {
    return this.#told({ tag: 'length', key }, () => this.#client.length(key, options), asItIs);
  }

  /** As the client's. */
  set(key: Uint8Array, value: Uint8Array, options?: RequestOptions & { readonly when?: When }): Answer<boolean> {
    const command: KeyCommand = { tag: 'set', key, value, when: options?.when ?? 'always' };
    return this.#told(command, () => this.#client.set(key, value, options), asItIs);
  }

  /** As the client's. */
  delete(key: Uint8Array, options?: RequestOptions): Answer<boolean> {
    return this.#told({ tag: 'delete', key }, () => this.#client.delete(key, options), asItIs);
  }

  /** As the client's. */
  compareAndSet(key: Uint8Array, old: Uint8Array | null, value: Uint8Array, options?: RequestOptions): Answer<boolean> {
    const command: KeyCommand = { tag: 'compareAndSet', key, old, value };
    return this.#told(command, () => this.#client.compareAndSet(key, old, value, options), asItIs);
  }

  /** As the client's. */
  increment(key: Uint8Array, by = 1, options?: RequestOptions): Answer<number> {
    return this.#told({ tag: 'increment', key, by }, () => this.#client.increment(key, by, options), asItIs);
  }

  /** As the client's. */
  append(key: Uint8Array, value: Uint8Array, options?: RequestOptions): Answer<number> {
    return this.#told({ tag: 'append', key, value }, () => this.#client.append(key, value, options), asItIs);
  }

  /** The client's `all`, of values that are set in any case: each is a request of its own to the model. */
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

  /** Records that `command` is asked; what is returned takes what the client was told. */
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
