/** Finds the receiver of an out-of-band message, which the system's protocol never sees. */
import type { EndPoint } from '../../spec/endpoint.js';

/** One end of a protocol on the control channel. */
export interface ControlProtocol {
  /** Returns `false` to pass the message on to the next receiver of its topic. */
  receive(source: EndPoint, bytes: Uint8Array): boolean;
}

/**
 * The receivers of each topic, in the order in which they are asked. A message begins with its topic, except for those
 * of the bootstrap.
 */
const receiversOf = {
  // A query for code travels with an inquiry, whose answer would say that the node has no code to describe.
  bootstrap: ['search', 'fence', 'codeGuard', 'peers', 'outsiders'],
  voters: ['peers', 'outsiders'],
  witness: ['witness'],
  founding: ['founding'],
  versions: ['versions'],
  memory: ['quota'],
  budget: ['quota'],
  joiner: ['quota'],
  stored: ['quota'],
  digest: ['confirmation', 'comparison'],
  evaluator: ['service'],
  code: ['codeGuard'],
  report: ['fence', 'reports'],
  access: ['access'],
  backup: ['originCopy', 'copies'],
  watch: ['watches'],
  gateway: ['gateway'],
} as const;

/** `participation` gets what no other receiver takes, and counts what it cannot decode. */
export type ControlReceiver = (typeof receiversOf)[keyof typeof receiversOf][number] | 'participation';

const byTopic: ReadonlyMap<string, readonly ControlReceiver[]> = new Map(Object.entries(receiversOf));

/** The MessagePack type of a topic. */
const bin8 = 0xc4;

/** The topic is the first item of the message's array, or the second if a tag of one byte precedes it. */
const topicOf = (bytes: Uint8Array): string => {
  const at = bytes[1] === bin8 ? 1 : 2;
  if (bytes[at] !== bin8) return 'bootstrap';
  return String.fromCharCode(...bytes.subarray(at + 2, at + 2 + (bytes[at + 1] ?? 0)));
};

/** The receivers that a node has at present. */
export class ControlTable {
  readonly #receivers = new Map<ControlReceiver, ControlProtocol | undefined>();

  /** Replaces or removes a receiver, and returns `protocol`. */
  set<P extends ControlProtocol | undefined>(name: ControlReceiver, protocol: P): P {
    this.#receivers.set(name, protocol);
    return protocol;
  }

  receive(source: EndPoint, bytes: Uint8Array): void {
    const takes = (name: ControlReceiver): boolean => this.#receivers.get(name)?.receive(source, bytes) === true;
    if (byTopic.get(topicOf(bytes))?.some(takes) !== true) takes('participation');
  }
}
