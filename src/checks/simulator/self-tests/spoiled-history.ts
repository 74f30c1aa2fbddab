/** Non-linearizable client histories for the self-tests. */
import {
  type Call,
  HistoryRecorder,
  type HistoryVerdict,
  judgeRecorded,
  type Result,
} from '../../linearizability/index.js';
import type { ClientHistory } from '../simulated-system.js';

/** Makes a run's history non-linearizable just before its regular checker judges it. */
export const spoiled = <M, S>(history: ClientHistory<M, S>): ClientHistory<M, S> => ({
  strangerSent: (packet) => history.strangerSent(packet),
  handled: (change) => history.handled?.(change),
  spoil: () => history.spoil(),
  judge: (evenClocks) => {
    history.spoil();
    return history.judge(evenClocks);
  },
});

/** An empty register history, for systems whose clients record no history. */
export class RegisterHistory<M> implements ClientHistory<M> {
  readonly #recorder = new HistoryRecorder<Call, Result>(() => 0);

  strangerSent(): void {
    // Unauthorized packets do not affect this register.
  }

  /** One client writes, and then reads that nothing was written. */
  spoil(): void {
    this.#told({ op: 'write', args: [1] });
    this.#told({ op: 'read', args: [] });
  }

  judge(): HistoryVerdict {
    return judgeRecorded('register', this.#recorder);
  }

  #told(call: Call): void {
    this.#recorder.returned(this.#recorder.call('canary', call), null);
  }
}
