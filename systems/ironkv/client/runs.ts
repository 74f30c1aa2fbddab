/**
 * Batches a connection's consecutive GETs and plain SETs into one request, a run (README.md, "The gateway of the Redis
 * protocol"). A request's overhead in client, host and judge is several times the cost of such a command.
 *
 * A `together` reports only whether it succeeded. The gateway therefore guesses the GETs' results and sends them as
 * expected values. No client sees a guess until a checked step has confirmed it (Kung and Robinson, "On optimistic
 * methods for concurrency control", 1981).
 */

import type { GatewaySession } from '../../../src/client/gateway-sessions.js';
import { BytePool } from '../../../src/network/codec/byte-pool.js';
import { eventLoop } from '../../../src/network/event-loop.js';
import { type Command, type Expected, textOfKey, wireMax } from '../shared/commands.js';
import type { Settlement } from './outcome.js';

/** The maximum total size of a run's keys and values. */
export const runBytesMax = 64 * 1024;

/** The longest value to guess. A longer one would cost more than a separate request. */
export const guessBytesMax = 1024;

/**
 * The minimum length of a run that has other commands behind it. Those must wait for the run and so need an extra host
 * step, which costs about as much as this many requests.
 */
export const followedRunMin = 8;

/** After a run of n commands fails, the next n times this many GETs are sent singly, which bounds the wasted work. */
export const singlesPerMiss = 16;

/** A direct view of the local host's state, used only for guesses. A wrong answer costs a retry, not correctness. */
export interface Nearby {
  owns(key: Uint8Array): boolean;
  /** The stored value. It is not a copy, so the caller must not modify it. */
  valueAt(key: string): Uint8Array | undefined;
}

type Get = Extract<Command, { tag: 'get' }>;

/** An unconditional SET. Its outcome is the same as that of a successful `together`. */
type PlainSet = Extract<Command, { tag: 'set' }>;

interface Asked<C extends Command = Command> {
  readonly command: C;
  readonly settled: (settlement: Settlement) => void;
}

/** A command that a run can carry. */
export type RunCommand = Get | PlainSet;

type Run = readonly Asked<RunCommand>[];

const mayRun = (asked: Asked): asked is Run[number] => asked.command.tag === 'get' || asked.command.tag === 'set';

/** A run's request, and the results of its GETs, in order, if the request succeeds. */
interface Plan {
  readonly expected: readonly Expected[];
  readonly commands: readonly PlainSet[];
  readonly found: readonly (Uint8Array | null)[];
}

const guesses = new BytePool();

/** Guesses what the GETs of a run find. Returns `undefined` if a value is too long to be guessed. */
export const planOf = (run: readonly { readonly command: RunCommand }[], nearby: Nearby): Plan | undefined => {
  const expected: Expected[] = [];
  const commands: PlainSet[] = [];
  const found: (Uint8Array | null)[] = [];
  const isMixed = run.some(({ command }) => command.tag !== run[0]?.command.tag);
  const written = isMixed ? new Map<string, Uint8Array>() : undefined;
  for (const { command } of run) {
    if (command.tag === 'set') {
      commands.push(command);
      written?.set(textOfKey(command.key), command.value);
      continue;
    }
    const key = textOfKey(command.key);
    let value = written?.get(key) ?? null;
    if (value === null) {
      const held = nearby.valueAt(key);
      if (held !== undefined && held.length > guessBytesMax) return undefined;
      // Copy it, so that the client gets exactly the confirmed value even if host code modifies its bytes.
      value = held === undefined ? null : guesses.copy(held);
      expected.push({ key: command.key, value });
    }
    found.push(value);
  }
  return { expected, commands, found };
};

/** Wraps a session and batches its commands into runs, preserving their order. */
export class Runs implements GatewaySession<Command, Settlement> {
  readonly #session: GatewaySession<Command, Settlement>;
  readonly #nearby: Nearby;
  /** The commands collected in this event-loop turn. */
  #run: Run[number][] = [];
  #runBytes = 0;
  #isInFlight = false;
  /**
   * From `#behindFrom` on: the commands that arrived while a run was in flight. They must wait, because a failed run's
   * commands are resent and must execute first.
   */
  #behind: Asked[] = [];
  #behindFrom = 0;
  /**
   * The number of pending single-command requests. No run starts until they end, since they may wait on a slow host.
   */
  #singles = 0;
  /** How many more GETs are sent singly before the next guess. */
  #unguessed = 0;
  /** The number of unsettled commands, and the callback for when it reaches 0. */
  #unsettled = 0;
  #onAllSettled: (() => void) | undefined;
  #closed = false;

  constructor(session: GatewaySession<Command, Settlement>, nearby: Nearby) {
    this.#session = session;
    this.#nearby = nearby;
  }

  request(command: Command, settled: Asked['settled']): void {
    const asked = { command, settled };
    this.#unsettled++;
    if (this.#isInFlight || !this.#takes(asked)) this.#behind.push(asked);
  }

  /** Resolves once every command has its result, and never after `close`. Calls must not overlap. */
  allSettled(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#unsettled === 0) resolve();
      else this.#onAllSettled = resolve;
    });
  }

  close(): void {
    this.#closed = true;
    this.#run = [];
    this.#behind = [];
    this.#session.close();
  }

  /** Adds a command to the run, or sends it. Returns false if it ended the run and must wait for it. */
  #takes(asked: Asked): boolean {
    if (mayRun(asked) && this.#takesRoom(asked.command)) {
      if (this.#run.push(asked) === 1) eventLoop.nextTick(this.#endOfTurn);
      return true;
    }
    this.#sendRun(followedRunMin);
    if (!this.#isInFlight) this.#sendSingle(asked);
    return !this.#isInFlight;
  }

  /** Reserves room for the command in the current run. Returns whether it fits. */
  #takesRoom(command: Get | PlainSet): boolean {
    if (this.#singles > 0 || this.#run.length === wireMax.together) return false;
    if (command.tag === 'get' ? this.#unguessed > 0 : command.when !== 'always') return false;
    const bytes = this.#runBytes + command.key.length + (command.tag === 'get' ? guessBytesMax : command.value.length);
    if (bytes > runBytesMax || !this.#nearby.owns(command.key)) return false;
    this.#runBytes = bytes;
    return true;
  }

  readonly #endOfTurn = (): void => this.#sendRun(2);

  /** Sends the collected commands: as one request if there are at least `least`, otherwise singly. */
  #sendRun(least: number): void {
    const run = this.#run;
    const first = run[0];
    if (first === undefined) return;
    this.#run = [];
    this.#runBytes = 0;
    const plan = run.length < least ? undefined : planOf(run, this.#nearby);
    if (plan === undefined) {
      for (const asked of run) this.#sendSingle(asked);
      if (run.length >= least) this.#unguessed = singlesPerMiss * run.length;
      return;
    }
    this.#isInFlight = true;
    const { expected, commands, found } = plan;
    this.#session.request({ tag: 'together', key: first.command.key, expected, commands }, (settlement) =>
      this.#onRunSettled(run, found, settlement),
    );
  }

  #onRunSettled(run: Run, found: Plan['found'], settlement: Settlement): void {
    const outcome = settlement.tag === 'outcome' ? settlement.outcome : undefined;
    // Nothing executed, because a range has moved, a guess was wrong, or the store is full.
    const isInVain = outcome !== undefined && !(outcome.tag === 'done' && outcome.done);
    let gets = 0;
    for (const asked of run) {
      if (this.#closed) return;
      if (isInVain) this.#sendSingle(asked);
      else if (outcome === undefined || asked.command.tag === 'set') this.#settle(asked, settlement);
      else this.#settle(asked, { tag: 'outcome', outcome: { tag: 'value', value: found[gets++] ?? null } });
    }
    if (isInVain) this.#unguessed = singlesPerMiss * run.length;
    // Clear this last, so that commands issued by the callbacks above queue behind the waiting ones.
    this.#isInFlight = false;
    this.#goOn(outcome === undefined);
  }

  /**
   * Sends the waiting commands, until one has to wait for a new run. If the last run got no outcome (`isLost`), it
   * sends them all singly, because successive runs could each wait for a full timeout.
   */
  #goOn(isLost: boolean): void {
    const behind = this.#behind;
    for (; this.#behindFrom < behind.length; this.#behindFrom++) {
      const asked = behind[this.#behindFrom] as Asked;
      if (isLost) this.#sendSingle(asked);
      else if (!this.#takes(asked)) break;
    }
    // Trim only once half is consumed. Copying after every run would take quadratic time.
    if (2 * this.#behindFrom < behind.length) return;
    this.#behind = behind.slice(this.#behindFrom);
    this.#behindFrom = 0;
  }

  #sendSingle(asked: Asked): void {
    const { command } = asked;
    if (command.tag === 'get' && this.#unguessed > 0) this.#unguessed--;
    this.#session.request(command, (settlement) => {
      this.#singles--;
      this.#settle(asked, settlement);
    });
    this.#singles++;
  }

  #settle({ settled }: Asked, settlement: Settlement): void {
    settled(settlement);
    if (--this.#unsettled === 0) this.#onAllSettled?.();
  }
}
