/**
 * Plain Sets that a connection asks for one behind the other are one request (README.md, "The gateway of the Redis
 * protocol"): what a request costs in client, host and judge is several times what a Set does.
 */
import type { GatewaySession } from '../../../src/client/gateway-sessions.js';
import { type Command, type KeyWrite, wireMax } from '../shared/commands.js';
import type { Settlement } from './outcome.js';

/** Bytes of the keys and values of a run. */
export const runBytesMax = 64 * 1024;

/** What follows a run waits for it, and a step more costs about as much as so many requests. */
export const followedRunMin = 8;

/** A Set whose outcome is known beforehand: that of a `together` can stand for it. */
type PlainSet = Extract<KeyWrite, { tag: 'set' }>;

interface Asked<C extends Command = Command> {
  readonly command: C;
  readonly settled: (settlement: Settlement) => void;
}

/** A session that makes runs of what it is asked, and asks another one for them. The order stays. */
export class SetRuns implements GatewaySession<Command, Settlement> {
  readonly #session: GatewaySession<Command, Settlement>;
  readonly #isHere: (key: Uint8Array) => boolean;
  /** What is gathered until the end of this turn. */
  #run: Asked<PlainSet>[] = [];
  #runBytes = 0;
  /**
   * What came while a run is under way, `undefined` while none is. It must not leave: where the keys turn out to be
   * apart, their Sets are asked anew, and come before it.
   */
  #behind: Asked[] | undefined;
  /** Requests of one command each that have not settled. No run begins behind them, where it might wait long. */
  #singles = 0;
  #closed = false;

  /** `isHere`: whether the host of this process owns the key just now; a wrong answer costs time only. */
  constructor(session: GatewaySession<Command, Settlement>, isHere: (key: Uint8Array) => boolean) {
    this.#session = session;
    this.#isHere = isHere;
  }

  request(command: Command, settled: Asked['settled']): void {
    if (command.tag === 'set' && this.#fitsRun(command)) {
      this.#runBytes += command.key.length + command.value.length;
      if (this.#run.push({ command, settled }) === 1) process.nextTick(this.#endOfTurn);
      return;
    }
    this.#sendRun(followedRunMin);
    if (this.#behind === undefined) this.#sendSingle({ command, settled });
    else this.#behind.push({ command, settled });
  }

  close(): void {
    this.#closed = true;
    this.#run = [];
    this.#behind = undefined;
    this.#session.close();
  }

  #fitsRun({ key, value, when }: PlainSet): boolean {
    if (when !== 'always' || this.#singles > 0 || this.#behind !== undefined) return false;
    const hasRoom = this.#run.length < wireMax.together && this.#runBytes + key.length + value.length <= runBytesMax;
    return hasRoom && this.#isHere(key);
  }

  readonly #endOfTurn = (): void => this.#sendRun(2);

  /** Sends what was gathered: as one request where it is at least so many. */
  #sendRun(least: number): void {
    const run = this.#run;
    const first = run[0];
    if (first === undefined) return;
    this.#run = [];
    this.#runBytes = 0;
    if (run.length < least) {
      for (const asked of run) this.#sendSingle(asked);
      return;
    }
    this.#behind = [];
    const commands = run.map(({ command }) => command);
    this.#session.request({ tag: 'together', key: first.command.key, expected: [], commands }, (settlement) =>
      this.#onRunSettled(run, settlement),
    );
  }

  #onRunSettled(run: readonly Asked[], settlement: Settlement): void {
    // A range has moved meanwhile, and nothing was executed.
    const isApart = settlement.tag === 'outcome' && settlement.outcome.tag === 'failed';
    for (const asked of run) {
      if (this.#closed) return;
      if (isApart) this.#sendSingle(asked);
      else asked.settled(settlement);
    }
    // Only now: what those ask who were told comes behind what waits.
    const behind = this.#behind ?? [];
    this.#behind = undefined;
    for (const { command, settled } of behind) this.request(command, settled);
  }

  #sendSingle({ command, settled }: Asked): void {
    this.#session.request(command, (settlement) => {
      this.#singles--;
      settled(settlement);
    });
    this.#singles++;
  }
}
