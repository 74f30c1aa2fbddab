/** The host side of a timer. */
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import {
  deadlineAfter,
  expired,
  processKey,
  sinceBoot,
  type TimerSettings,
  type TimerState,
  timerKey,
} from './settings.js';

export class TimerHost implements HostResource<TimerState> {
  readonly moved?: (self: Data) => boolean;
  readonly #settings: TimerSettings;
  readonly #io: ResourceIo;
  #seed = 0;
  #deadlines = new Map<string, number>();
  /** The timers that the current attempt has restarted. */
  readonly #restarted = new Set<string>();

  constructor(settings: TimerSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
    if (settings.restart === 'label') this.moved = (self) => this.#restart(processKey(self));
  }

  boot(seed: number): void {
    this.#seed = seed;
    this.#deadlines.clear();
    this.#restart(sinceBoot);
  }

  read(access: Access): boolean {
    const key = timerKey(this.#settings, access);
    const deadline = this.#deadlines.get(key) ?? this.#deadlines.get(sinceBoot);
    if (deadline !== expired || this.#restarted.has(key)) return false;
    this.#restarted.add(key);
    return true;
  }

  write(access: Access): boolean {
    this.#restarted.add(timerKey(this.#settings, access));
    return true;
  }

  commit(): boolean {
    let hasChanged = false;
    for (const key of this.#restarted) hasChanged = this.#restart(key) || hasChanged;
    this.#restarted.clear();
    return hasChanged;
  }

  abort(): void {
    this.#restarted.clear();
  }

  dueAtMs(): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (const deadline of this.#deadlines.values()) if (deadline !== expired) earliest = Math.min(earliest, deadline);
    return earliest;
  }

  tick(): void {
    for (const [key, deadline] of this.#deadlines) if (deadline <= this.#io.nowMs) this.#deadlines.set(key, expired);
  }

  state(): TimerState {
    return { seed: this.#seed, deadlines: Object.fromEntries(this.#deadlines) };
  }

  restore({ seed, deadlines }: TimerState): void {
    this.#seed = seed;
    this.#deadlines = new Map(Object.entries(deadlines));
  }

  #restart(key: string): boolean {
    const deadline = deadlineAfter(this.#settings, this.#seed, this.#io.nowMs);
    if (this.#deadlines.get(key) === deadline) return false;
    this.#deadlines.set(key, deadline);
    return true;
  }
}
