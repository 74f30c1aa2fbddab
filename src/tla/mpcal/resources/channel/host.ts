/** The host side of a channel: a queue between the processes of one node. */
import { UndoLog } from '../../host/undo-log.js';
import type { Access, HostResource } from '../../shared/resource.js';
import type { Data } from '../../values/index.js';
import type { ChannelSettings, ChannelState } from './settings.js';

export class ChannelHost implements HostResource<ChannelState> {
  readonly #settings: ChannelSettings;
  readonly #undo = new UndoLog();
  #queues = new Map<string, Data[]>();

  constructor(settings: ChannelSettings) {
    this.#settings = settings;
  }

  read(access: Access): Data | undefined {
    const queue = this.#queueOf(access);
    const item = queue.shift();
    if (item !== undefined) this.#undo.add(() => queue.unshift(item));
    return item;
  }

  write(access: Access, item: Data): boolean {
    const queue = this.#queueOf(access);
    if (queue.length >= this.#settings.lengthMax(access)) return false;
    queue.push(item);
    this.#undo.add(() => queue.pop());
    return true;
  }

  commit(): boolean {
    return this.#undo.commit();
  }

  abort(): void {
    this.#undo.abort();
  }

  state(): ChannelState {
    return Object.fromEntries(Array.from(this.#queues, ([key, queue]) => [key, [...queue]]));
  }

  restore(state: ChannelState): void {
    this.#queues = new Map(Object.entries(state).map(([key, queue]) => [key, [...queue]]));
  }

  #queueOf(access: Access): Data[] {
    const key = this.#settings.keyOf(access);
    if (!this.#queues.has(key)) {
      this.#queues.set(key, [...this.#settings.initial(access)]);
      this.#undo.add(() => this.#queues.delete(key));
    }
    return this.#queues.get(key) as Data[];
  }
}
