/**
 * Explains a stuck merge, in which a step needs a packet that no released step has sent. Either the sends form a causal
 * cycle, or the sender's complete journal lacks the packet, or that journal is incomplete (docs/lincheck.md).
 */
import type { StepRecord } from '../../host/step/step-io.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Head, Need, NodeSteps } from './node-steps.js';
import type { DigestedPackets, DigestPair } from './packet-digests.js';

/** A violation, and the step that shows it. `lane` is `undefined` if no single node is responsible. */
export interface LaneViolation<M extends Tagged, W> {
  readonly lane: NodeSteps<M, W> | undefined;
  readonly record: StepRecord<W> | undefined;
  /** The file that holds `record`. */
  readonly path?: string;
  readonly violation: Violation;
}

/** The diagnosis of a stuck merge. */
export interface Explanation<M extends Tagged, W> {
  readonly found: LaneViolation<M, W> | undefined;
  /** The reasons why the rest could not be checked. */
  readonly open: readonly string[];
}

export interface StuckParts<M extends Tagged, W> {
  readonly lanes: readonly NodeSteps<M, W>[];
  readonly nameOf: (host: EndPoint) => string;
  readonly sent: DigestedPackets<M>;
  readonly show: (bytes: Uint8Array) => string;
  /** Checks a step against its host's protocol only. It is not called again for a lane after a violation. */
  readonly refine: (lane: NodeSteps<M, W>, head: Head<W>) => Violation | undefined;
}

interface Waiting<M extends Tagged, W> {
  readonly lane: NodeSteps<M, W>;
  readonly record: StepRecord<W>;
  readonly path: string;
  readonly need: Need;
}

const keyOf = (source: EndPoint, target: EndPoint, { high, low }: DigestPair): string =>
  `${source} ${target} ${high}.${low}`;

const wantedBy = <M extends Tagged, W>({ lane, need }: Waiting<M, W>): string =>
  keyOf(need.source, lane.me, need.digest);

/** Reads ahead in the blocked journals to find the steps that send the awaited packets. */
class Later<M extends Tagged, W> {
  readonly #parts: StuckParts<M, W>;
  readonly #wanted: Set<string>;
  readonly #targets: Set<EndPoint>;
  readonly steps = new Map<string, { readonly lane: NodeSteps<M, W>; readonly step: number }>();
  found: LaneViolation<M, W> | undefined;

  constructor(parts: StuckParts<M, W>, waiting: readonly Waiting<M, W>[]) {
    this.#parts = parts;
    this.#wanted = new Set(waiting.map(wantedBy));
    this.#targets = new Set(waiting.map(({ lane }) => lane.me));
  }

  /** Reads the rest of a journal. Host refinement is still checked, because it needs no order between hosts. */
  read(lane: NodeSteps<M, W>): void {
    let refined = true;
    for (let head = lane.head(); head !== undefined; head = lane.head()) {
      const { record, path } = head;
      this.#look(lane, record);
      const violation = refined ? this.#parts.refine(lane, head) : undefined;
      if (violation !== undefined) {
        refined = false;
        this.found ??= { lane, record, path, violation };
      }
      lane.shift();
    }
    if (lane.fault !== undefined) this.found ??= { lane, record: undefined, violation: lane.fault };
  }

  #look(lane: NodeSteps<M, W>, { step, events }: StepRecord<W>): void {
    for (const event of events) {
      if (event.tag !== 'send' || !this.#targets.has(event.target)) continue;
      const key = keyOf(lane.me, event.target, this.#parts.sent.digest(event.bytes));
      if (this.#wanted.has(key) && !this.steps.has(key)) this.steps.set(key, { lane, step });
    }
  }
}

const unsent = <M extends Tagged, W>(
  { nameOf, show }: StuckParts<M, W>,
  { lane, record, path, need }: Waiting<M, W>,
): LaneViolation<M, W> => {
  const why = `the journal of ${nameOf(need.source)} is complete, and no step of it sent this packet`;
  const evidence = { source: nameOf(need.source), message: show(need.bytes), why };
  const rule = 'a packet is received only if it was sent';
  return { lane, record, path, violation: { code: 'RECEIVED_UNSENT', rule, evidence } };
};

const cycleFrom = <M extends Tagged, W>(
  first: Waiting<M, W>,
  waiting: ReadonlyMap<NodeSteps<M, W>, Waiting<M, W>>,
  later: Later<M, W>,
): LaneViolation<M, W> | undefined => {
  const seen: Waiting<M, W>[] = [];
  let at: Waiting<M, W> | undefined = first;
  while (at !== undefined && !seen.includes(at)) {
    seen.push(at);
    const sender: { readonly lane: NodeSteps<M, W> } | undefined = later.steps.get(wantedBy(at));
    at = sender === undefined ? undefined : waiting.get(sender.lane);
  }
  if (at === undefined) return undefined;
  const cycle = seen.slice(seen.indexOf(at)).map((each) => {
    const sender = later.steps.get(wantedBy(each));
    return `step ${each.record.step} of ${each.lane.id} received what step ${sender?.step} of ${sender?.lane.id} sent`;
  });
  const rule = 'no packet is received before it is sent';
  return {
    lane: at.lane,
    record: at.record,
    path: at.path,
    violation: { code: 'CAUSAL_CYCLE', rule, evidence: { cycle } },
  };
};

/**
 * Explains why none of the lanes' next steps can be taken. Reads them to their ends, and judges each host to the end of
 * its journal.
 */
export const explainStuck = <M extends Tagged, W>(parts: StuckParts<M, W>): Explanation<M, W> => {
  const { lanes, nameOf } = parts;
  const waiting = new Map<NodeSteps<M, W>, Waiting<M, W>>();
  for (const lane of lanes) {
    const head = lane.head();
    const need = head?.needs[head.met];
    if (head !== undefined && need !== undefined)
      waiting.set(lane, { lane, record: head.record, path: head.path, need });
  }
  const later = new Later(parts, [...waiting.values()]);
  for (const lane of waiting.keys()) later.read(lane);
  const open: string[] = [];
  for (const at of waiting.values()) {
    if (later.steps.has(wantedBy(at))) continue;
    const sender = lanes.find((lane) => lane.me === at.need.source);
    if (sender?.isComplete === true) return { found: unsent(parts, at), open };
    const name = nameOf(at.need.source);
    let why = `the end of the journal of ${name} is missing`;
    if (sender === undefined) why = `no journal of ${name} is given`;
    else if (sender.end === 'complete')
      why = `${name} lost its state, and a journal from before that may be incomplete`;
    else if (sender.end === 'unread') why = `the audit ended before it had read the journal of ${name}`;
    open.push(
      `Step ${at.record.step} of ${at.lane.id} received a packet of ${name} that is not known to be sent: ${why}.`,
    );
  }
  for (const at of waiting.values()) {
    const cycle = cycleFrom(at, waiting, later);
    if (cycle !== undefined) return { found: cycle, open };
  }
  return { found: later.found, open };
};
