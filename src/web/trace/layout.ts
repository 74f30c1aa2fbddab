/** Lays out a trace as a space-time diagram (Lamport, CACM 1978), and describes its steps on demand. */
import { showValue } from '../../refinement/values/index.js';
import type { Item, ItemList, Lane, StepDetail, TraceView } from '../viewer-model.js';
import type { Viewable } from '../viewer-page.js';
import { packetId, type Trace, type TracePacket, type TraceStep } from './trace.js';

/** More clients than this share one lane. */
const clientLanesMax = 2;

const itemsMax = 40;
const textLengthMax = 500;

const nameField = (value: unknown): 'tag' | 'action' | undefined => {
  if (typeof value !== 'object' || value === null) return undefined;
  return 'tag' in value ? 'tag' : 'action' in value ? 'action' : undefined;
};

const nameOf = (value: unknown): string => {
  const field = nameField(value);
  return field === undefined ? 'bytes' : String((value as Record<string, unknown>)[field]);
};

const itemOf = (value: unknown): Item => {
  const field = nameField(value);
  if (field === undefined) return { name: nameOf(value), text: showValue(value, textLengthMax) };
  const { [field]: _, ...rest } = value as Record<string, unknown>;
  return { name: nameOf(value), text: Object.keys(rest).length === 0 ? '' : showValue(rest, textLengthMax) };
};

const labelOf = ({ label, actions }: TraceStep): string =>
  label ?? ([...new Set(actions.map(nameOf))].join(', ') || 'no action');

const listOf = <A>(name: string, all: readonly A[], item: (a: A, index: number) => Item): readonly ItemList[] =>
  all.length === 0 ? [] : [{ name, items: all.slice(0, itemsMax).map(item), total: all.length }];

/** For each received packet of each step, the step that sent it, or -1. */
const sendersOf = ({ steps }: Trace): readonly (readonly number[])[] => {
  const nodes = new Set(steps.map(({ node }) => node));
  const lastSent = new Map<string, number>();
  return steps.map(({ node, received, sent, isWithheld }, at) => {
    const senders = received.map(
      ({ peer, bytes, sentIn }) => sentIn ?? (nodes.has(peer) ? lastSent.get(packetId(peer, node, bytes)) : -1) ?? -1,
    );
    for (const { peer, bytes } of isWithheld === true ? [] : sent)
      if (nodes.has(peer)) lastSent.set(packetId(node, peer, bytes), at);
    return senders;
  });
};

/** The receipts of a packet beyond the number of its sends. The network duplicated those. */
const duplicatesIn = ({ steps, hasAllSends }: Trace): ReadonlySet<string> => {
  const duplicates = new Set<string>();
  const inFlight = new Map<string, number>();
  for (const [at, { node, received, sent }] of hasAllSends === true ? steps.entries() : []) {
    for (const [i, { peer, bytes }] of received.entries()) {
      const id = packetId(peer, node, bytes);
      const copies = inFlight.get(id);
      if (copies === 0) duplicates.add(`${at} ${i}`);
      else if (copies !== undefined) inFlight.set(id, copies - 1);
    }
    for (const { peer, bytes } of sent) {
      const id = packetId(node, peer, bytes);
      inFlight.set(id, (inFlight.get(id) ?? 0) + 1);
    }
  }
  return duplicates;
};

/** `value`, which is plain JSON, with `rename` applied to each of its strings. */
const renamed = <A>(value: A, rename: Trace['rename']): A =>
  rename === undefined
    ? value
    : (JSON.parse(JSON.stringify(value), (_, item: unknown) => (typeof item === 'string' ? rename(item) : item)) as A);

class Layout implements Viewable {
  readonly view: TraceView;
  readonly #trace: Trace;
  readonly #senders: readonly (readonly number[])[];
  readonly #duplicates: ReadonlySet<string>;
  readonly #laneOf = new Map<string, number>();
  readonly #labels = new Map<string, number>();

  constructor(trace: Trace) {
    const { heading, steps, violation, failing, loopFrom } = trace;
    this.#trace = trace;
    this.#senders = sendersOf(trace);
    this.#duplicates = duplicatesIn(trace);
    const lanes = this.#lanes();
    const columns = {
      lane: steps.map(({ node }) => this.#lane(node)),
      label: steps.map((step) => this.#label(labelOf(step))),
      idle: steps.map(({ label, received, sent, actions }) =>
        Number(label === undefined && received.length + sent.length + actions.length === 0),
      ),
    };
    const arrows = this.#arrows();
    this.view = {
      tag: 'trace',
      heading,
      lanes,
      labels: [...this.#labels.keys()],
      steps: columns,
      arrows,
      ...(violation && { violation: renamed(violation, trace.rename) }),
      ...(failing && { failing: failing.step }),
      ...(loopFrom !== undefined && { loopFrom }),
    };
  }

  detail(at: number): StepDetail | undefined {
    const { steps, failing } = this.#trace;
    const step = steps[at];
    if (step === undefined) return undefined;
    const { node, number, timeMs, note, isWithheld } = step;
    const received = (packet: TracePacket, i: number): Item => ({
      ...this.#packet(packet, 'from'),
      name: this.#receiptName(at, i, packet.bytes),
      steps: [this.#senders[at]?.[i] ?? -1].filter((sender) => sender >= 0),
    });
    const receipts = this.#receiptsOf(at);
    const sent = (packet: TracePacket): Item => ({
      ...this.#packet(packet, 'to'),
      steps: receipts.get(packetId(node, packet.peer, packet.bytes)) ?? [],
    });
    const detail: StepDetail = {
      facts: [
        ...(number === undefined ? [] : [`step ${number.toLocaleString('en-US')} of the node`]),
        ...(timeMs === undefined ? [] : [`clock ${timeMs.toLocaleString('en-US')} ms`]),
      ],
      ...(failing?.step === at && { verdict: failing.verdict }),
      ...(note !== undefined && { note }),
      lists: [
        ...listOf('Received', step.received, received),
        ...listOf('Actions', step.actions, itemOf),
        ...listOf(isWithheld === true ? 'Withheld' : 'Sent', step.sent, sent),
      ],
      states: step.states(),
    };
    return renamed(detail, this.#trace.rename);
  }

  /** The name of packet `i` that step `at` received. */
  #receiptName(at: number, i: number, bytes: Uint8Array): string {
    return nameOf(this.#trace.decode(bytes)) + (this.#duplicates.has(`${at} ${i}`) ? ' (duplicate)' : '');
  }

  /** The steps that received each packet of step `at`. */
  #receiptsOf(at: number): ReadonlyMap<string, readonly number[]> {
    const { from, to } = this.view.arrows;
    const receipts = new Map<string, number[]>();
    const receivers = new Set<number>();
    for (let i = from.indexOf(at); i >= 0; i = from.indexOf(at, i + 1)) receivers.add(to[i] as number);
    for (const receiver of receivers) {
      const step = this.#trace.steps[receiver];
      for (const [i, { peer, bytes }] of step?.received.entries() ?? []) {
        if (this.#senders[receiver]?.[i] !== at) continue;
        const id = packetId(peer, (step as TraceStep).node, bytes);
        receipts.set(id, [...new Set([...(receipts.get(id) ?? []), receiver])]);
      }
    }
    return receipts;
  }

  #packet({ peer, bytes }: TracePacket, direction: 'from' | 'to'): Item {
    const id = this.#trace.hosts.find(({ address }) => address === peer)?.id;
    return { ...itemOf(this.#trace.decode(bytes) ?? bytes), peer: `${direction} ${id ?? peer}` };
  }

  #lanes(): readonly Lane[] {
    const { hosts, steps, rename } = this.#trace;
    const shortNameOf = (address: string): string | undefined => {
      const name = rename?.(address);
      return name === address ? undefined : name;
    };
    const outside = new Set<string>();
    for (const { node, received, sent } of steps) {
      outside.add(node);
      for (const { peer } of received) outside.add(peer);
      for (const { peer } of sent) outside.add(peer);
    }
    for (const { address } of hosts) outside.delete(address);
    const clients = [...outside].sort();
    const isShared = clients.length > clientLanesMax;
    const lanes: Lane[] = isShared
      ? [{ name: 'clients', caption: `${clients.length} addresses`, isHost: false }]
      : clients.map((caption, i) => ({ name: shortNameOf(caption) ?? `client ${i + 1}`, caption, isHost: false }));
    for (const [i, client] of clients.entries()) this.#laneOf.set(client, isShared ? 0 : i);
    for (const { address, id = shortNameOf(address) } of hosts) {
      this.#laneOf.set(address, lanes.length);
      lanes.push({ name: id ?? address, caption: id === undefined ? 'host' : address, isHost: true });
    }
    return lanes;
  }

  #lane(address: string): number {
    return this.#laneOf.get(address) as number;
  }

  #label(text: string): number {
    if (!this.#labels.has(text)) this.#labels.set(text, this.#labels.size);
    return this.#labels.get(text) as number;
  }

  /** Packets of one kind between the same two ends share an arrow. */
  #arrows(): TraceView['arrows'] {
    const { steps, decode } = this.#trace;
    const column = (): number[] => [];
    const [from, to, fromLane, toLane, label, count] = [column(), column(), column(), column(), column(), column()];
    const ofStep = new Map<string, number>();
    const add = (sender: number, receiver: number, source: string, target: string, name: string): void => {
      const ends = [this.#lane(source), this.#lane(target), this.#label(name)] as const;
      const key = `${sender} ${receiver} ${ends}`;
      const known = ofStep.get(key);
      if (known !== undefined) {
        count[known] = (count[known] as number) + 1;
        return;
      }
      ofStep.set(key, from.length);
      from.push(sender);
      to.push(receiver);
      fromLane.push(ends[0]);
      toLane.push(ends[1]);
      label.push(ends[2]);
      count.push(1);
    };
    // Going backwards, it is known at each step which lanes received something from it.
    const reached = new Set<string>();
    for (let at = steps.length - 1; at >= 0; at--) {
      const { node, received, sent, isWithheld } = steps[at] as TraceStep;
      ofStep.clear();
      for (const { peer, bytes } of isWithheld === true ? [] : sent)
        if (!reached.has(`${at} ${peer}`)) add(at, -1, node, peer, nameOf(decode(bytes)));
      for (const [i, { peer, bytes }] of received.entries()) {
        const sender = this.#senders[at]?.[i] ?? -1;
        if (sender >= 0) reached.add(`${sender} ${node}`);
        add(sender, at, peer, node, this.#receiptName(at, i, bytes));
      }
    }
    return { from, to, fromLane, toLane, label, count };
  }
}

/** The diagram of a trace. The result keeps `trace`. */
export const layOut = (trace: Trace): Viewable => new Layout(trace);
