/**
 * The model of a mailbox. A message that has arrived is written to the judge's cell with the mapping macro, as soon as
 * the macro has room for it. A read must then be one that the macro can make.
 */
import type { Access, ModelIo, ResourceModel } from '../../shared/resource.js';
import { type Data, DataError, same, textOf } from '../../values/index.js';
import {
  boxLengthMax,
  type Envelope,
  type Link,
  type MailboxSettings,
  type MailboxState,
  overtakingMax,
  resendCountMax,
  visibleLengthMax,
} from './settings.js';

export interface MailboxModelState extends MailboxState {
  /** For each mailbox, how many of its oldest messages have been written to the cell. */
  readonly ghost?: Readonly<Record<string, number>>;
}

type State = MailboxModelState;

const withBox = (s: State, key: string, box: readonly Data[], written: number): State => {
  const { [key]: _, ...others } = s.boxes;
  return {
    boxes: box.length === 0 ? others : { ...others, [key]: box },
    links: s.links,
    ghost: { ...s.ghost, [key]: written },
  };
};

const withLink = (s: State, node: number, link: Link): State => ({ ...s, links: s.links.with(node - 1, link) });

export class MailboxModel implements ResourceModel<State> {
  readonly init: State;
  readonly #settings: MailboxSettings;

  constructor(settings: MailboxSettings) {
    this.#settings = settings;
    this.init = settings.initial;
  }

  read(s: State, access: Access, io: ModelIo): { readonly state: State; readonly value: Data } | undefined {
    const key = this.#settings.ownKey(access);
    const box = s.boxes[key] ?? [];
    const value = access.use.resource === 'length' ? Math.min(box.length, this.#settings.lengthMax(access)) : box[0];
    if (value === undefined) return undefined;
    io.cells.read(access, value);
    if (access.use.resource === 'length') return { state: s, value };
    return { state: this.#filled(s, access.path, box.slice(1), Math.max(0, (s.ghost?.[key] ?? 0) - 1), io), value };
  }

  write(s: State, { use, path }: Access, message: Data, io: ModelIo): State | undefined {
    if (use.resource === 'length')
      throw new DataError(`${use.parameter} is the length of a mailbox, and cannot be assigned`);
    const { node, windowMax, delivery } = this.#settings;
    const owner = this.#settings.ownerOf(path);
    if (owner === node) return this.#isFull(s, path) ? undefined : this.#added(s, path, message, io);
    const link = s.links[owner - 1] as Link;
    const { acknowledged, unacknowledged } = link;
    if (unacknowledged.length >= windowMax) return undefined;
    const envelope: Envelope = [acknowledged + unacknowledged.length, path, message];
    io.send(owner, envelope);
    if (delivery === 'lossy') return withLink(s, owner, { ...link, acknowledged: acknowledged + 1 });
    const resendAtMs = unacknowledged.length === 0 ? io.nowMs + link.resendWaitMs : link.resendAtMs;
    return withLink(s, owner, { ...link, unacknowledged: [...unacknowledged, envelope], resendAtMs });
  }

  receive(s: State, node: number, payload: Data, io: ModelIo): State | undefined {
    if (typeof payload === 'number') return this.#acknowledged(s, node, payload, io);
    const envelope = this.#settings.envelopeIn(payload);
    if (envelope === undefined) return undefined;
    const { delivery, windowMax } = this.#settings;
    const link = s.links[node - 1] as Link;
    const [number, path] = envelope;
    const owesAcknowledgement = delivery !== 'lossy';
    if (owesAcknowledgement && number - link.expected >= windowMax) return undefined;
    if (number < link.expected || link.early.some((other) => other[0] === number))
      return withLink(s, node, { ...link, owesAcknowledgement });
    if (this.#isFull(s, path)) return undefined;
    const received = [...link.early, delivery === 'fifo' ? envelope : ([number] as const)].sort((a, b) => a[0] - b[0]);
    const givesUp = delivery === 'lossy' && received.length > overtakingMax;
    const first = givesUp ? (received[0]?.[0] as number) : link.expected;
    const gap = received.findIndex((other, i) => other[0] !== first + i);
    const count = gap < 0 ? received.length : gap;
    const next = withLink(s, node, {
      ...link,
      expected: first + count,
      early: received.slice(count),
      owesAcknowledgement,
    });
    const delivered = delivery === 'fifo' ? (received.slice(0, count) as Envelope[]) : [envelope];
    return delivered.reduce((state, one) => this.#delivered(state, one, io), next);
  }

  dueAtMs({ links }: State): number {
    const dueOf = (link: Link): number =>
      link.owesAcknowledgement ? 0 : link.unacknowledged.length > 0 ? link.resendAtMs : Infinity;
    return Math.min(...links.map(dueOf));
  }

  tick(s: State, io: ModelIo): State {
    const links = s.links.map((link, i): Link => {
      if (link.owesAcknowledgement) io.send(i + 1, link.expected);
      if (link.unacknowledged.length === 0 || io.nowMs < link.resendAtMs)
        return { ...link, owesAcknowledgement: false };
      for (const envelope of link.unacknowledged.slice(0, resendCountMax)) io.send(i + 1, envelope);
      const resendWaitMs = Math.min(2 * link.resendWaitMs, this.#settings.resendMsMax);
      return { ...link, owesAcknowledgement: false, resendWaitMs, resendAtMs: io.nowMs + resendWaitMs };
    });
    return { ...s, links };
  }

  #isFull({ boxes }: State, path: readonly Data[]): boolean {
    return (boxes[textOf(path)]?.length ?? 0) >= boxLengthMax;
  }

  #acknowledged(s: State, node: number, count: number, io: ModelIo): State | undefined {
    const link = s.links[node - 1] as Link;
    if (count <= link.acknowledged) return s;
    if (count > link.acknowledged + link.unacknowledged.length) return undefined;
    const unacknowledged = link.unacknowledged.filter(([number]) => number >= count);
    const resendWaitMs = this.#settings.resendMs;
    const resendAtMs = unacknowledged.length === 0 ? 0 : io.nowMs + resendWaitMs;
    return withLink(s, node, { ...link, acknowledged: count, unacknowledged, resendWaitMs, resendAtMs });
  }

  #delivered(s: State, envelope: Envelope, io: ModelIo): State {
    if (this.#settings.accepts(envelope)) return this.#added(s, envelope[1], envelope[2], io);
    io.countDropped();
    return s;
  }

  #added(s: State, path: readonly Data[], message: Data, io: ModelIo): State {
    const key = textOf(path);
    return this.#filled(s, path, [...(s.boxes[key] ?? []), message], s.ghost?.[key] ?? 0, io);
  }

  /** Stores `box`, of which `written` messages are in the cell, and writes as many more as the macro takes. */
  #filled(s: State, path: readonly Data[], box: readonly Data[], written: number, io: ModelIo): State {
    const access = this.#settings.deliveryTo(path);
    let count = written;
    for (; count < Math.min(box.length, visibleLengthMax); count++) {
      const before = io.cells.get(access);
      // A cell that is a set does not grow by a second copy of a message. That copy waits until the first is read.
      if (!io.cells.tryWrite(access, box[count] as Data) || (count > 0 && same(before, io.cells.get(access)))) break;
    }
    return withBox(s, textOf(path), box, count);
  }
}
