/** What a replica knows of the others' clocks. Written from README.md, "Deadlines". */
import type { ClockReport, Clocks } from '../shared.js';

/** Keeps `control.clocks`, which stays absent until the first change after the switch to protocol version 3. */
export class ClockTable {
  readonly #control: { clocks?: Clocks };
  readonly #initial: Clocks;
  readonly #me: number;
  readonly #isActive: () => boolean;

  constructor(control: { clocks?: Clocks }, replicas: number, me: number, isActive: () => boolean) {
    const reports = Array.from({ length: replicas }, () => ({ time: 0, queued: 0, position: 0 }));
    this.#control = control;
    this.#initial = { reports, covered: 0, askedQueued: 0, askedTime: 0 };
    this.#me = me;
    this.#isActive = isActive;
  }

  get state(): Clocks {
    return this.#control.clocks ?? this.#initial;
  }

  update(change: Partial<Clocks>): void {
    if (this.#isActive()) this.#control.clocks = { ...this.state, ...change };
  }

  /** Raises the fields of a replica's report. */
  report(sender: number, time: number, queued: number, position: number): void {
    const reports = this.state.reports.map((old, i) =>
      i === sender
        ? {
            time: Math.max(time, old.time),
            queued: Math.max(queued, old.queued),
            position: Math.max(position, old.position),
          }
        : old,
    );
    this.update({ reports });
  }

  /** What enough others have reported to make a majority with this replica; `Infinity` if no report is needed. */
  confirmed(field: keyof ClockReport): number {
    const { reports } = this.state;
    const othersNeeded = reports.length >> 1;
    if (othersNeeded === 0 || !this.#isActive()) return Infinity;
    const values = reports.filter((_, i) => i !== this.#me).map((report) => report[field]);
    return values.sort((a, b) => a - b).at(-othersNeeded) as number;
  }
}
