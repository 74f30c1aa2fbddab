/** Lays out a trace as a space-time diagram (Lamport, CACM 1978), and describes its steps on demand. */
import { showValue } from '../../refinement/values/index.js';
import { briefLengthMax } from '../excerpts.js';
import { searchable } from '../step-search.js';
import type { CauseList, Item, ItemList, Lane, StepDetail, TraceView } from '../viewer-model.js';
import type { Viewable } from '../viewer-page.js';
import { packetId, type Trace, type TracePacket, type TraceStep } from './trace.js';

/** More clients than this share one lane. */
const clientLanesMax = 2;

/** A list has more items if its values may be long, too. */
const itemsMax = { brief: 40, whole: 1_000 };

const lossesMax = { beforeHeal: 4, afterHeal: 2 };

/** The filter searches this many characters of each value. */
const searchedLengthMax = 2_000;

/** Comparing states is slow, so the filter searches them only in a trace of up to this many steps. */
const searchedStatesMax = 20_000;

const nameField = (value: unknown): 'tag' | 'action' | undefined => {
  if (typeof value !== 'object' || value === null) return undefined;
  return 'tag' in value ? 'tag' : 'action' in value ? 'action' : undefined;
};

const nameOf = (value: unknown): string => {
  const field = nameField(value);
  return field === undefined ? 'bytes' : String((value as Record<string, unknown>)[field]);
};

const itemOf = (value: unknown, lengthMax: number): Item => {
  const field = nameField(value);
  if (field === undefined) return { name: nameOf(value), text: showValue(value, lengthMax, lengthMax) };
  const { [field]: _, ...rest } = value as Record<string, unknown>;
  return { name: nameOf(value), text: Object.keys(rest).length === 0 ? '' : showValue(rest, lengthMax, lengthMax) };
};

const labelOf = ({ label, actions }: TraceStep): string =>
  label ?? ([...new Set(actions.map(nameOf))].join(', ') || 'no action');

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

/** The sent packets that no later step receives, although the trace has the steps of their target. */
const unreceivedIn = ({ steps, hosts, hasAllSends, healedFrom }: Trace): ReadonlySet<TracePacket> => {
  const unreceived = new Set<TracePacket>();
  if (hasAllSends !== true && healedFrom === undefined) return unreceived;
  const targets = new Set([...hosts.map(({ address }) => address), ...steps.map(({ node }) => node)]);
  const arrived = new Set<string>();
  for (const { node, received, sent, isWithheld } of steps.toReversed()) {
    for (const { peer, bytes } of received) arrived.add(packetId(peer, node, bytes));
    for (const packet of isWithheld === true ? [] : sent)
      if (targets.has(packet.peer) && !arrived.has(packetId(node, packet.peer, packet.bytes))) unreceived.add(packet);
  }
  return unreceived;
};

/** The other steps around the heal that lost a packet. A request can wait behind another one whose packet it was. */
const lossesIn = (
  { from, lost }: TraceView['arrows'],
  listed: readonly CauseList[],
  healedFrom = 0,
): readonly CauseList[] => {
  const all = [...new Set(from.filter((_, i) => lost[i] === 1))]
    .filter((at) => !listed.some(({ steps }) => steps.includes(at)))
    .sort((a, b) => a - b);
  const before = all.filter((at) => at < healedFrom);
  const steps = [...before.slice(-lossesMax.beforeHeal), ...all.slice(before.length).slice(0, lossesMax.afterHeal)];
  return steps.length === 0 ? [] : [{ name: 'Packets that were lost around the heal', steps }];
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
  readonly #unreceived: ReadonlySet<TracePacket>;
  readonly #lastSteps: ReadonlyMap<string, number>;
  readonly #searchTexts: string[] = [];
  readonly #laneOf = new Map<string, number>();
  readonly #labels = new Map<string, number>();

  constructor(trace: Trace) {
    const { heading, steps, violation, failing, loopFrom, numbers, causes = [], healedFrom } = trace;
    this.#trace = trace;
    this.#senders = sendersOf(trace);
    this.#duplicates = duplicatesIn(trace);
    this.#unreceived = unreceivedIn(trace);
    this.#lastSteps = new Map(steps.map(({ node }, at) => [node, at]));
    const lanes = this.#lanes();
    const columns = {
      lane: steps.map(({ node }) => this.#lane(node)),
      label: steps.map((step) => this.#label(labelOf(step))),
      idle: steps.map(({ label, received, sent, actions }) =>
        Number(label === undefined && received.length + sent.length + actions.length === 0),
      ),
      ...(numbers && { number: numbers }),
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
      causes: [...renamed(causes, trace.rename), ...lossesIn(arrows, causes, healedFrom)],
      ...(healedFrom !== undefined && { healedFrom }),
      ...(loopFrom !== undefined && { loopFrom }),
    };
  }

  detail(at: number, lengthMax: number): StepDetail | undefined {
    const { steps, failing, rename } = this.#trace;
    const step = steps[at];
    if (step === undefined) return undefined;
    const detail: StepDetail = {
      facts: this.#factsOf(at),
      ...(failing?.step === at && { verdict: failing.verdict }),
      ...(step.note !== undefined && { note: step.note }),
      lists: this.#listsOf(at, lengthMax, this.#receiptsOf(at)),
      states: step.states(lengthMax),
    };
    return renamed(detail, rename);
  }

  searchText(at: number): string {
    this.#searchTexts[at] ??= this.#wordsOf(at);
    return this.#searchTexts[at];
  }

  /** The step's node, packets and actions, and the values that it changed. */
  #wordsOf(at: number): string {
    const { steps, rename } = this.#trace;
    const step = steps[at] as TraceStep;
    const items = this.#listsOf(at, searchedLengthMax).flatMap((list) => list.items);
    const rows = steps.length > searchedStatesMax ? [] : step.states(searchedLengthMax).flatMap((pane) => pane.rows);
    const lines = new Set([
      this.view.lanes[this.#lane(step.node)]?.name,
      labelOf(step),
      step.note,
      ...this.#factsOf(at),
      ...items.map(({ name, text, peer = '', fate = '' }) => `${name} ${text} ${peer} ${fate}`),
      ...rows.flatMap(({ path, change, after }) => (change === 'same' ? [] : [`${path}: ${after}`])),
    ]);
    const text = [...lines].join(' | ');
    return searchable(rename?.(text) ?? text);
  }

  #factsOf(at: number): readonly string[] {
    const { node, number, timeMs } = this.#trace.steps[at] as TraceStep;
    return [
      // Several clients can share a lane.
      ...(this.view.lanes[this.#lane(node)]?.isHost === true ? [] : [`client ${node}`]),
      ...(number === undefined || number === this.#trace.numbers?.[at] ? [] : [`step ${number} of the node`]),
      ...(timeMs === undefined ? [] : [`clock ${timeMs.toLocaleString('en-US')} ms`]),
    ];
  }

  #listsOf(at: number, lengthMax: number, receipts?: ReadonlyMap<string, readonly number[]>): readonly ItemList[] {
    const step = this.#trace.steps[at] as TraceStep;
    const countMax = lengthMax > briefLengthMax ? itemsMax.whole : itemsMax.brief;
    const listOf = <A>(name: string, all: readonly A[], item: (a: A, index: number) => Item): readonly ItemList[] =>
      all.length === 0 ? [] : [{ name, items: all.slice(0, countMax).map(item), total: all.length }];
    const received = (packet: TracePacket, i: number): Item => ({
      ...this.#packet(packet, 'from', lengthMax),
      name: this.#receiptName(at, i, packet.bytes),
      steps: [this.#senders[at]?.[i] ?? -1].filter((sender) => sender >= 0),
    });
    const sent = (packet: TracePacket): Item => ({
      ...this.#packet(packet, 'to', lengthMax),
      steps: receipts?.get(packetId(step.node, packet.peer, packet.bytes)) ?? [],
      ...(this.#unreceived.has(packet) && { fate: this.#isLost(at, packet) ? 'lost' : 'not received' }),
    });
    return [
      ...listOf('Received', step.received, received),
      ...listOf('Actions', step.actions, (action) => itemOf(action, lengthMax)),
      ...listOf('Monitor', step.moduleActions ?? [], (action) => itemOf(action, lengthMax)),
      ...listOf(step.isWithheld === true ? 'Withheld' : 'Sent', step.sent, sent),
    ];
  }

  /**
   * A healed network loses little, but what it has not delivered to a running node in half of its time is lost too.
   * Any other packet that no step receives may still be on its way when the trace ends.
   */
  #isLost(at: number, packet: TracePacket): boolean {
    const { healedFrom, steps } = this.#trace;
    if (healedFrom === undefined || !this.#unreceived.has(packet)) return false;
    const middle = (healedFrom + steps.length) / 2;
    return at < healedFrom || (at < middle && (this.#lastSteps.get(packet.peer) ?? -1) > middle);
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

  #packet({ peer, bytes }: TracePacket, direction: 'from' | 'to', lengthMax: number): Item {
    const id = this.#trace.hosts.find(({ address }) => address === peer)?.id;
    return { ...itemOf(this.#trace.decode(bytes) ?? bytes, lengthMax), peer: `${direction} ${id ?? peer}` };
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
    const lost = column();
    const ofStep = new Map<string, number>();
    const add = (sender: number, receiver: number, source: string, target: string, name: string, isLost = false) => {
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
      lost.push(Number(isLost));
    };
    // Going backwards, it is known at each step which lanes received something from it.
    const reached = new Set<string>();
    for (let at = steps.length - 1; at >= 0; at--) {
      const { node, received, sent, isWithheld } = steps[at] as TraceStep;
      ofStep.clear();
      for (const packet of isWithheld === true ? [] : sent) {
        const { peer, bytes } = packet;
        if (this.#isLost(at, packet)) add(at, -1, node, peer, `${nameOf(decode(bytes))} (lost)`, true);
        else if (!reached.has(`${at} ${peer}`)) add(at, -1, node, peer, nameOf(decode(bytes)));
      }
      for (const [i, { peer, bytes }] of received.entries()) {
        const sender = this.#senders[at]?.[i] ?? -1;
        if (sender >= 0) reached.add(`${sender} ${node}`);
        add(sender, at, peer, node, this.#receiptName(at, i, bytes));
      }
    }
    return { from, to, fromLane, toLane, label, count, lost };
  }
}

/** The diagram of a trace. The result keeps `trace`. */
export const layOut = (trace: Trace): Viewable => new Layout(trace);
