/** The host side of a ticker. */
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import { TimerHost } from '../timer/host.js';
import { timerKey } from '../timer/settings.js';
import type { TickerSettings, TickerState } from './settings.js';

export class TickerHost implements HostResource<TickerState> {
  readonly #settings: TickerSettings;
  readonly #timer: TimerHost;
  #queues = new Map<string, readonly Data[]>();
  /** The queues as the current attempt has left them. */
  readonly #drafts = new Map<string, readonly Data[]>();

  constructor(settings: TickerSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#timer = new TimerHost(settings.timer, io);
  }

  boot(seed: number): void {
    this.#timer.boot(seed);
  }

  read(access: Access): Data | undefined {
    const key = timerKey(this.#settings.timer, access);
    const queue = this.#queue(key, access);
    if (queue.length === 0) return this.#timer.read(access) ? this.#settings.idle : undefined;
    this.#timer.write(access);
    this.#drafts.set(key, queue.slice(1));
    return queue[0];
  }

  write(access: Access, value: Data): boolean {
    const key = timerKey(this.#settings.timer, access);
    this.#drafts.set(key, [...this.#queue(key, access), value]);
    return true;
  }

  commit(): boolean {
    const hasChanged = this.#timer.commit() || this.#drafts.size > 0;
    for (const [key, queue] of this.#drafts) this.#queues.set(key, queue);
    this.#drafts.clear();
    return hasChanged;
  }

  abort(): void {
    this.#timer.abort();
    this.#drafts.clear();
  }

  dueAtMs(): number {
    return this.#timer.dueAtMs();
  }

  tick(): void {
    this.#timer.tick();
  }

  state(): TickerState {
    return { timer: this.#timer.state(), queues: Object.fromEntries(this.#queues) };
  }

  restore({ timer, queues }: TickerState): void {
    this.#timer.restore(timer);
    this.#queues = new Map(Object.entries(queues));
  }

  #queue(key: string, access: Access): readonly Data[] {
    return this.#drafts.get(key) ?? this.#queues.get(key) ?? this.#settings.initialQueue(access);
  }
}
