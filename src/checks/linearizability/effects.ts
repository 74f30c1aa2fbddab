/**
 * Guesses a linearization from the hosts' steps, which usually saves the search. The guess is not trusted:
 * `isLinearization` verifies it.
 */
import type { CallId } from './recorder.js';
import type { Call, Result } from './value.js';

/** A client request. Times are event counts. */
interface Asked {
  readonly id: CallId;
  readonly from: number;
  until: number;
  /** When the client gave up. If `guesses` is called with `inTime`, the request cannot take effect after this time. */
  gaveUp: number;
  /** The reply as JSON, or `undefined` before it arrives. */
  result: string | undefined;
}

/** Optional details of an execution. */
export interface ExecutedAt {
  /** Its position in the execution order; by default, the current logical time. */
  readonly place?: number;
  /** When that position was assigned; by default, now. It must not decrease as `place` increases. */
  readonly since?: number;
  /** Whether it certainly changed nothing, so that it need not be matched to a request. */
  readonly idle?: boolean;
}

interface Executed {
  /** The earliest time at which it could have taken effect. */
  readonly since: number;
  readonly place: number;
  readonly idle: boolean;
  /** The result as JSON. `undefined` matches any reply. */
  readonly result: string | undefined;
}

/** Equal operations from one source, which the hosts' steps do not distinguish. */
interface Alike {
  readonly asked: Asked[];
  readonly executed: Executed[];
}

/** An operation and its sender. `looks` marks a read-only operation, which may be executed more than once. */
export interface SeenOperation {
  readonly source: string;
  readonly call: Call;
  readonly looks: boolean;
}

/** Matches the clients' requests and replies with the hosts' executions. */
export class EffectGuesses {
  readonly #alike = new Map<string, Alike & { readonly looks: boolean }>();
  readonly #byId = new Map<CallId, Asked>();
  #time = 0;

  asked(id: CallId, operation: SeenOperation): void {
    const asked: Asked = { id, from: ++this.#time, until: Infinity, gaveUp: Infinity, result: undefined };
    this.#byId.set(id, asked);
    this.#of(operation).asked.push(asked);
  }

  /** Records that the client received `result`. */
  answered(id: CallId, result: Result): void {
    const asked = this.#byId.get(id);
    if (asked === undefined) return;
    asked.until = ++this.#time;
    asked.result = JSON.stringify(result);
  }

  /** Records that the client stopped waiting. */
  gaveUp(id: CallId): void {
    const asked = this.#byId.get(id);
    if (asked !== undefined) asked.gaveUp = ++this.#time;
  }

  /** Records that the request was not executed, and never will be. */
  refused(id: CallId): void {
    const asked = this.#byId.get(id);
    if (asked !== undefined) asked.until = -Infinity;
  }

  /** Advances and returns the logical time, for use as `ExecutedAt.since`. */
  now(): number {
    return ++this.#time;
  }

  /** Records that a host executed the operation. `result` is `undefined` if unknown. */
  executed(operation: SeenOperation, result: Result | undefined, at: ExecutedAt = {}): void {
    const time = ++this.#time;
    const { place = time, since = time, idle = false } = at;
    const text = result === undefined ? undefined : JSON.stringify(result);
    this.#of(operation).executed.push({ since, place, idle, result: text });
  }

  /**
   * Yields calls with their guessed positions. With `inTime`, an abandoned call takes effect before the client gives
   * up, or never.
   */
  *guesses(inTime: boolean): Generator<readonly [CallId, number], undefined> {
    for (const { looks, asked, executed } of this.#alike.values()) {
      const ended = inTime ? asked : asked.map((a) => ({ ...a, gaveUp: Infinity }));
      yield* looks ? looksOf({ asked: ended, executed }) : new Matching({ asked: ended, executed }).pairs();
    }
    return undefined;
  }

  #of({ source, call, looks }: SeenOperation): Alike {
    const name = `${source} ${JSON.stringify(call)}`;
    const known = this.#alike.get(name);
    if (known !== undefined) return known;
    const alike = { looks, asked: [], executed: [] };
    this.#alike.set(name, alike);
    return alike;
  }
}

// Whether an execution could belong to a request, given their times and results. It uses `since` rather than the time
// when the execution was observed, because a host may reply before its step is durable and observed (`StepIo.send`).
const fits = ({ from, until, gaveUp, result }: Asked, { since, result: was }: Executed): boolean =>
  from < since && since < Math.min(gaveUp, until) && (result === undefined || was === undefined || result === was);

const firstEnded = (a: Asked, b: Asked): number => {
  const [one, other] = [Math.min(a.until, a.gaveUp), Math.min(b.until, b.gaveUp)];
  // Infinity minus Infinity would be NaN.
  return one === other ? 0 : one - other;
};

/**
 * Equal requests may overlap, so they are paired with executions by bipartite matching with augmenting paths (Kuhn, The
 * Hungarian Method, 1955). The matching should cover every execution that may have changed the state, and every
 * answered request. If each set can be covered, both can at once (Mendelsohn and Dulmage, 1958).
 */
class Matching {
  readonly #asked: readonly Asked[];
  readonly #executed: readonly Executed[];
  readonly #of = new Map<Executed, Asked>();
  readonly #by = new Map<Asked, Executed>();

  constructor({ asked, executed }: Alike) {
    this.#asked = [...asked].sort(firstEnded);
    this.#executed = executed;
    for (const execution of executed) if (!execution.idle) this.#findRequest(execution, new Set());
    for (const one of this.#asked)
      if (one.result !== undefined && !this.#by.has(one)) this.#findExecution(one, new Set());
  }

  *pairs(): Generator<readonly [CallId, number], undefined> {
    for (const [{ place }, { id }] of this.#of) yield [id, place];
    return undefined;
  }

  /** Tries to match `execution` to a request. Matched executions may be reassigned, but stay matched. */
  #findRequest(execution: Executed, seen: Set<Asked>): boolean {
    for (const one of this.#asked) {
      if (seen.has(one) || !fits(one, execution)) continue;
      seen.add(one);
      const other = this.#by.get(one);
      if (other === undefined || this.#findRequest(other, seen)) return this.#pair(one, execution);
    }
    return false;
  }

  /** Tries to match `asked` to an execution, which may be taken from an unanswered request. */
  #findExecution(asked: Asked, seen: Set<Executed>): boolean {
    for (const execution of this.#executed) {
      if (seen.has(execution) || !fits(asked, execution)) continue;
      seen.add(execution);
      const other = this.#of.get(execution);
      if (other !== undefined && other.result !== undefined && !this.#findExecution(other, seen)) continue;
      if (other !== undefined && other.result === undefined) this.#by.delete(other);
      return this.#pair(asked, execution);
    }
    return false;
  }

  #pair(asked: Asked, execution: Executed): true {
    this.#by.set(asked, execution);
    this.#of.set(execution, asked);
    return true;
  }
}

/** Matches each answered read to any execution that fits it. Several reads may share an execution. */
function* looksOf({ asked, executed }: Alike): Generator<readonly [CallId, number], undefined> {
  for (const one of asked) {
    const execution = one.result === undefined ? undefined : executed.find((e) => fits(one, e));
    if (execution !== undefined) yield [one.id, execution.place];
  }
  return undefined;
}
