/**
 * Gets and plain Sets that a connection asks for one behind the other are one request (README.md, "The gateway of the
 * Redis protocol"): what a request costs in client, host and judge is several times what such a command does.
 *
 * A `together` tells only whether it took place. So what the Gets will find is guessed, and expected: nobody is told a
 * guess before a judged step has confirmed it (Kung and Robinson, "On optimistic methods for concurrency control",
 * 1981).
 */
import type { GatewaySession } from '../../../src/client/gateway-sessions.js';
import { BytePool } from '../../../src/network/codec/byte-pool.js';
import { type Command, type Expected, textOfKey, wireMax } from '../shared/commands.js';
import type { Settlement } from './outcome.js';

/** Bytes of the keys and values of a run. */
export const runBytesMax = 64 * 1024;

/** Bytes of a value that is guessed: a longer one costs more than its request does. */
export const guessBytesMax = 1024;

/** What follows a run waits for it, and a step more costs about as much as so many requests. */
export const followedRunMin = 8;

/** For each command of a run that was in vain so many Gets go by themselves, which bounds the work that is lost. */
export const singlesPerMiss = 16;

/** What the host of this process seems to have just now; a wrong answer costs time only. */
export interface Nearby {
  owns(key: Uint8Array): boolean;
  /** The bytes stay the host's. */
  valueAt(key: string): Uint8Array | undefined;
}

type Get = Extract<Command, { tag: 'get' }>;

/** Without a condition, so that its outcome is known beforehand: that of a `together` can stand for it. */
type PlainSet = Extract<Command, { tag: 'set' }>;

interface Asked<C extends Command = Command> {
  readonly command: C;
  readonly settled: (settlement: Settlement) => void;
}

/** A command that a run can carry. */
export type RunCommand = Get | PlainSet;

type Run = readonly Asked<RunCommand>[];

const mayRun = (asked: Asked): asked is Run[number] => asked.command.tag === 'get' || asked.command.tag === 'set';

/** A run as a request, and what its Gets find, in their order, if that takes place. */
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
      // A copy: what is told must be what was confirmed, whatever host code does to its bytes meanwhile.
      value = held === undefined ? null : guesses.copy(held);
      expected.push({ key: command.key, value });
    }
    found.push(value);
  }
  return { expected, commands, found };
};

/** A session that makes runs of what it is asked, and asks another one for them. The order stays. */
export class Runs implements GatewaySession<Command, Settlement> {
  readonly #session: GatewaySession<Command, Settlement>;
  readonly #nearby: Nearby;
  /** What is gathered until the end of this turn. */
  #run: Run[number][] = [];
  #runBytes = 0;
  #isUnderWay = false;
  /**
   * From `#behindFrom` on, what came while a run is under way. It must not leave: where the run does not take place,
   * its commands are asked anew, and come before it.
   */
  #behind: Asked[] = [];
  #behindFrom = 0;
  /** Requests of one command each that have not settled. No run begins behind them, where it might wait long. */
  #singles = 0;
  /** So many Gets still go by themselves before the next guess. */
  #unguessed = 0;
  /** Commands that were asked for and have not settled, and who waits until there are none. */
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
    if (this.#isUnderWay || !this.#takes(asked)) this.#behind.push(asked);
  }

  /** Resolves once nothing is unsettled; never after `close`. One call at a time. */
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

  /** Gathers or sends; `false` where it has to wait for the run that it ended. */
  #takes(asked: Asked): boolean {
    if (mayRun(asked) && this.#takesRoom(asked.command)) {
      if (this.#run.push(asked) === 1) process.nextTick(this.#endOfTurn);
      return true;
    }
    this.#sendRun(followedRunMin);
    if (!this.#isUnderWay) this.#sendSingle(asked);
    return !this.#isUnderWay;
  }

  /** Whether the command fits the run that is gathered; then its bytes are counted. */
  #takesRoom(command: Get | PlainSet): boolean {
    if (this.#singles > 0 || this.#run.length === wireMax.together) return false;
    if (command.tag === 'get' ? this.#unguessed > 0 : command.when !== 'always') return false;
    const bytes = this.#runBytes + command.key.length + (command.tag === 'get' ? guessBytesMax : command.value.length);
    if (bytes > runBytesMax || !this.#nearby.owns(command.key)) return false;
    this.#runBytes = bytes;
    return true;
  }

  readonly #endOfTurn = (): void => this.#sendRun(2);

  /** Sends what was gathered: as one request where it is at least so many. */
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
    this.#isUnderWay = true;
    const { expected, commands, found } = plan;
    this.#session.request({ tag: 'together', key: first.command.key, expected, commands }, (settlement) =>
      this.#onRunSettled(run, found, settlement),
    );
  }

  #onRunSettled(run: Run, found: Plan['found'], settlement: Settlement): void {
    const outcome = settlement.tag === 'outcome' ? settlement.outcome : undefined;
    // A range has moved meanwhile, or a guess was wrong, and nothing was executed.
    const isInVain = outcome !== undefined && !(outcome.tag === 'done' && outcome.done);
    let gets = 0;
    for (const asked of run) {
      if (this.#closed) return;
      if (isInVain) this.#sendSingle(asked);
      else if (outcome === undefined || asked.command.tag === 'set') this.#settle(asked, settlement);
      else this.#settle(asked, { tag: 'outcome', outcome: { tag: 'value', value: found[gets++] ?? null } });
    }
    if (isInVain) this.#unguessed = singlesPerMiss * run.length;
    // Only now: what those ask who were told comes behind what waits.
    this.#isUnderWay = false;
    this.#goOn(outcome === undefined);
  }

  /** Takes what waited, up to the next run; after a lost one all at once, or each would wait its time in turn. */
  #goOn(isLost: boolean): void {
    const behind = this.#behind;
    for (; this.#behindFrom < behind.length; this.#behindFrom++) {
      const asked = behind[this.#behindFrom] as Asked;
      if (isLost) this.#sendSingle(asked);
      else if (!this.#takes(asked)) break;
    }
    // Cut only once half of it has left: a copy after each run would cost the square of its length.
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
