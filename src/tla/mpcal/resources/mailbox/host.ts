/** The host side of a mailbox: queues on the receiving node, fed by numbered packets. */
import { UndoLog } from '../../host/undo-log.js';
import type { Access, HostResource, ResourceIo } from '../../shared/resource.js';
import { type Data, DataError, textOf } from '../../values/index.js';
import {
  boxLengthMax,
  type Envelope,
  type Link,
  type MailboxSettings,
  type MailboxState,
  overtakingMax,
  resendCountMax,
} from './settings.js';

type OpenLink = { -readonly [K in keyof Link]: Link[K] extends readonly (infer Item)[] ? Item[] : Link[K] };

const copyOf = (link: Link): OpenLink => ({
  ...link,
  unacknowledged: [...link.unacknowledged],
  early: [...link.early],
});

export class MailboxHost implements HostResource<MailboxState> {
  readonly #settings: MailboxSettings;
  readonly #io: ResourceIo;
  readonly #undo = new UndoLog();
  #boxes = new Map<string, Data[]>();
  #links: OpenLink[] = [];

  constructor(settings: MailboxSettings, io: ResourceIo) {
    this.#settings = settings;
    this.#io = io;
    this.restore(settings.initial);
  }

  read(access: Access): Data | undefined {
    const box = this.#boxAt(this.#settings.ownKey(access));
    if (access.use.resource === 'length') return Math.min(box.length, this.#settings.lengthMax(access));
    const message = box.shift();
    if (message !== undefined) this.#undo.add(() => box.unshift(message));
    return message;
  }

  write({ use, path }: Access, message: Data): boolean {
    if (use.resource === 'length')
      throw new DataError(`${use.parameter} is the length of a mailbox, and cannot be assigned`);
    const node = this.#settings.ownerOf(path);
    if (node !== this.#settings.node) return this.#send(node, path, message);
    const box = this.#boxAt(textOf(path));
    if (box.length >= boxLengthMax) return false;
    box.push(message);
    this.#undo.add(() => box.pop());
    return true;
  }

  commit(): boolean {
    return this.#undo.commit();
  }

  abort(): void {
    this.#undo.abort();
  }

  receive(node: number, payload: Data): boolean {
    const link = this.#links[node - 1] as OpenLink;
    if (typeof payload === 'number') return this.#onAcknowledgement(link, payload);
    const envelope = this.#settings.envelopeIn(payload);
    if (envelope === undefined) return false;
    const { delivery, windowMax } = this.#settings;
    const [number, path] = envelope;
    const isNew = number >= link.expected && !link.early.some(([other]) => other === number);
    if (isNew && (this.#boxes.get(textOf(path))?.length ?? 0) >= boxLengthMax) return false;
    if (delivery !== 'lossy' && number >= link.expected + windowMax) return false;
    link.owesAcknowledgement = delivery !== 'lossy';
    if (isNew) this.#onNew(link, envelope);
    return true;
  }

  dueAtMs(): number {
    let dueAtMs = Infinity;
    for (const link of this.#links) {
      if (link.owesAcknowledgement) return 0;
      if (link.unacknowledged.length > 0) dueAtMs = Math.min(dueAtMs, link.resendAtMs);
    }
    return dueAtMs;
  }

  tick(): void {
    const io = this.#io;
    for (const [i, link] of this.#links.entries()) {
      if (link.owesAcknowledgement) io.send(i + 1, link.expected);
      link.owesAcknowledgement = false;
      if (link.unacknowledged.length === 0 || link.resendAtMs > io.nowMs) continue;
      for (const envelope of link.unacknowledged.slice(0, resendCountMax)) io.send(i + 1, envelope);
      link.resendWaitMs = Math.min(2 * link.resendWaitMs, this.#settings.resendMsMax);
      link.resendAtMs = io.nowMs + link.resendWaitMs;
    }
  }

  state(): MailboxState {
    const boxes: Record<string, Data[]> = {};
    for (const [key, box] of this.#boxes) if (box.length > 0) boxes[key] = [...box];
    return { boxes, links: this.#links.map(copyOf) };
  }

  restore({ boxes, links }: MailboxState): void {
    this.#boxes = new Map(Object.entries(boxes).map(([key, box]) => [key, [...box]]));
    this.#links = links.map(copyOf);
  }

  #boxAt(key: string): Data[] {
    if (!this.#boxes.has(key)) this.#boxes.set(key, []);
    return this.#boxes.get(key) as Data[];
  }

  #send(node: number, path: readonly Data[], message: Data): boolean {
    const link = this.#links[node - 1] as OpenLink;
    const { unacknowledged, resendAtMs } = link;
    if (unacknowledged.length >= this.#settings.windowMax) return false;
    const envelope: Envelope = [link.acknowledged + unacknowledged.length, path, message];
    this.#io.send(node, envelope);
    if (this.#settings.delivery === 'lossy') {
      link.acknowledged++;
      this.#undo.add(() => link.acknowledged--);
      return true;
    }
    if (unacknowledged.length === 0) link.resendAtMs = this.#io.nowMs + link.resendWaitMs;
    unacknowledged.push(envelope);
    this.#undo.add(() => {
      unacknowledged.pop();
      link.resendAtMs = resendAtMs;
    });
    return true;
  }

  #onAcknowledgement(link: OpenLink, count: number): boolean {
    const covered = count - link.acknowledged;
    if (covered > link.unacknowledged.length) return false;
    if (covered <= 0) return true;
    link.acknowledged = count;
    link.unacknowledged.splice(0, covered);
    link.resendWaitMs = this.#settings.resendMs;
    link.resendAtMs = link.unacknowledged.length === 0 ? 0 : this.#io.nowMs + link.resendWaitMs;
    return true;
  }

  #onNew(link: OpenLink, envelope: Envelope): void {
    const { delivery } = this.#settings;
    const { early } = link;
    const [number] = envelope;
    if (delivery !== 'fifo') this.#deliver(envelope);
    const before = early.findLastIndex(([other]) => other < number);
    early.splice(before + 1, 0, delivery === 'fifo' ? envelope : [number]);
    if (delivery === 'lossy' && early.length > overtakingMax) link.expected = early[0]?.[0] as number;
    for (let next = early[0]; next?.[0] === link.expected; next = early[0]) {
      early.shift();
      link.expected++;
      if (next.length === 3) this.#deliver(next);
    }
  }

  #deliver(envelope: Envelope): void {
    const [, path, message] = envelope;
    if (this.#settings.accepts(envelope)) this.#boxAt(textOf(path)).push(message);
    else this.#io.countDropped();
  }
}
