/** When equal requests took effect, told by who sees the steps of hosts. */
import { describe, expect, it } from 'vitest';
import {
  type Call,
  type CallId,
  EffectGuesses,
  HistoryRecorder,
  judgeRecorded,
  type Result,
} from '../../../src/checks/linearizability/index.js';

const increment: Call = { op: 'increment', key: 'x', args: [1] };
const add = (by: number): Call => ({ op: 'increment', key: 'x', args: [by] });

/** A history, and who watches what executes it. All requests come from one machine. */
class Watched {
  readonly guesses = new EffectGuesses();
  readonly #recorder: HistoryRecorder<Call, Result>;
  #now = 0;
  #clients = 0;

  constructor() {
    this.#recorder = new HistoryRecorder(() => ++this.#now);
  }

  asks(call: Call): CallId {
    const id = this.#recorder.call(`${++this.#clients}`, call);
    this.guesses.asked(id, seen(call));
    return id;
  }

  hears(id: CallId, result: Result): void {
    this.#recorder.returned(id, result);
    this.guesses.answered(id, result);
  }

  givesUp(id: CallId): void {
    this.#recorder.gaveUp(id);
    this.guesses.gaveUp(id);
  }

  /** The judgement where nothing is searched for: it rests on the guesses alone. */
  get judged(): string {
    for (const [id, place] of this.guesses.guesses(true)) this.#recorder.tookEffect(id, place);
    return judgeRecorded('table', this.#recorder, { inTime: true, limits: { stepsMax: 0 } }).answer;
  }
}

const seen = (call: Call) => ({ source: 'machine', call, looks: false });

describe('guesses of when equal requests took effect', () => {
  it('assign an execution to the answered request, not to an abandoned request', () => {
    const w = new Watched();
    const [lost, answered] = [w.asks(increment), w.asks(increment)];
    w.guesses.executed(seen(increment), 1);
    w.givesUp(lost);
    w.hears(answered, 1);
    expect(w.judged).toBe('linearizable');
  });

  it('are reassigned if another execution would have no request', () => {
    const w = new Watched();
    const [first, second] = [w.asks(increment), w.asks(increment)];
    // Its result is not known, so that it may be either.
    w.guesses.executed(seen(increment), undefined, { place: 1 });
    w.guesses.executed(seen(increment), 2, { place: 2 });
    w.hears(first, 2);
    w.hears(second, 1);
    expect(w.judged).toBe('linearizable');
  });

  it('assign only answered requests to executions that changed nothing', () => {
    const w = new Watched();
    const lost = w.asks(add(0));
    const since = w.guesses.now();
    w.givesUp(lost);
    w.hears(w.asks(increment), 1);
    const later = w.asks(add(0));
    w.guesses.executed(seen(add(0)), 0, { place: 0, since, idle: true });
    w.givesUp(later);
    expect([...w.guesses.guesses(true)]).toEqual([]);
  });
});
