/** A trace, whatever file it came from, and the conversion of the step records that most files share. */
import { hash } from 'node:crypto';
import type { StepEvent } from '../../host/step/step-io.js';
import { showValue } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import type { CauseList, Difference, Heading, StatePane, ViolationView } from '../viewer-model.js';

export interface TracePacket {
  /** The address of the other end. */
  readonly peer: string;
  readonly bytes: Uint8Array;
  /** For a received packet: the index of the step that sent it. By default it is the last that sent these bytes. */
  readonly sentIn?: number | undefined;
}

export interface TraceStep {
  /** The address of the host or client. */
  readonly node: string;
  /** The step's number in its node's journal. */
  readonly number?: number;
  readonly timeMs?: number | undefined;
  readonly received: readonly TracePacket[];
  readonly sent: readonly TracePacket[];
  /** Protocol steps, which have a `tag`, or the host's records, which have an `action`. */
  readonly actions: readonly unknown[];
  /** The actions of the proved module that the node's monitor took. Each has an `action`. */
  readonly moduleActions?: readonly unknown[] | undefined;
  /** The step's packets did not leave the node. */
  readonly isWithheld?: boolean;
  /** The text in the diagram. By default it lists the actions. */
  readonly label?: string | undefined;
  readonly note?: string | undefined;
  /** Values are cut after `lengthMax` characters. */
  readonly states: (lengthMax: number) => readonly StatePane[];
}

export interface Trace {
  readonly heading: Heading;
  /** The lanes that exist even without a step. */
  readonly hosts: readonly { readonly address: string; readonly id?: string }[];
  readonly steps: readonly TraceStep[];
  /** The number that the terminal gives each step, ascending. By default they count from 1. */
  readonly numbers?: readonly number[] | undefined;
  /** The message in a packet; `undefined` if it cannot be decoded. */
  readonly decode: (bytes: Uint8Array) => unknown;
  readonly violation?: ViolationView | undefined;
  readonly failing?: { readonly step: number; readonly verdict: string } | undefined;
  readonly causes?: readonly CauseList[];
  /** The first step after the faults have healed. Only with it are packets marked as lost. */
  readonly healedFrom?: number | undefined;
  /** The first of the steps that repeat forever. */
  readonly loopFrom?: number | undefined;
  /** Whether the steps include every send since the start, so that a further receipt of a packet is a duplicate. */
  readonly hasAllSends?: boolean;
  /** Makes a text readable, for example by replacing its addresses by the names that the terminal shows. */
  readonly rename?: ((text: string) => string) | undefined;
}

/** The clock and the packets of a step record. */
export const ioOf = (events: readonly StepEvent[]): Pick<TraceStep, 'timeMs' | 'received' | 'sent'> => {
  const received: TracePacket[] = [];
  const sent: TracePacket[] = [];
  let timeMs: number | undefined;
  for (const event of events) {
    if (event.tag === 'clock') timeMs = event.timeMs;
    else if (event.tag === 'receive') received.push({ peer: event.source, bytes: event.bytes });
    else if (event.tag === 'send') sent.push({ peer: event.target, bytes: event.bytes });
  }
  return { timeMs, received, sent };
};

/** A string that is equal for packets with the same ends and bytes. */
export const packetId = (source: string, target: string, bytes: Uint8Array): string =>
  `${source} ${target} ${hash('sha256', bytes, 'base64')}`;

const textOf = (value: unknown): string => (typeof value === 'string' ? value : showValue(value));

type Evidence = Violation['evidence'];

/** The difference between host and protocol if the evidence has one, and the rest of the evidence. */
const splitEvidence = (evidence: Evidence): readonly [Difference | undefined, Evidence] => {
  const { component, where = '', host, protocol, ...besideState } = evidence;
  if (component !== undefined && host !== undefined) {
    const path = textOf(where);
    const place = `${textOf(component)}${path === '' || path.startsWith('[') ? '' : '.'}${path}`;
    return [{ place, host: textOf(host), protocol: textOf(protocol) }, besideState];
  }
  const { hostOnly, protocolOnly, ...besidePackets } = evidence;
  if ((hostOnly ?? protocolOnly) === undefined) return [undefined, evidence];
  const packet = (value: unknown): string => textOf(value ?? 'no such packet');
  return [{ host: packet(hostOnly), protocol: packet(protocolOnly) }, besidePackets];
};

/** A violation for the page. `facts` follow its code. */
export const violationView = ({ code, rule, evidence }: Violation, facts: readonly string[]): ViolationView => {
  const [difference, { picture, stack: _, ...rest }] = splitEvidence(evidence);
  return {
    rule,
    facts: [code, ...facts],
    ...(difference && { difference }),
    evidence: Object.entries(rest).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, textOf(value)] as const],
    ),
    picture: Array.isArray(picture) ? picture.map(textOf) : [],
  };
};

/** A count with its noun, such as `1 host`. */
export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;
