/** The body of a step's block: its records, each with its number and checksum (src/FORMATS.md). */

import { endPointInText, unpackEndPoint } from '../../network/codec/packed-endpoint.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { AbridgedSend, StepEvent, StepRecord } from '../step/step-io.js';
import {
  abridgedBytes,
  actionNumberBytes,
  checksumBytes,
  endPointBytes,
  portSpan,
  recordChecksum,
  recordHeaderBytes,
  recordKinds,
  recordName,
  stateDigestNumber,
} from './format.js';

/** Why a block cannot be read, and the index of the faulty record, if any. */
export interface BlockFault {
  readonly record: number | undefined;
  readonly why: string;
}

const fault = (record: number | undefined, why: string): E.Either<BlockFault, never> => E.left({ record, why });

/** The action records of a file by their numbers. */
export type ActionTable<W> = Map<number, W>;

interface Payload {
  readonly kind: number;
  readonly from: number;
  readonly to: number;
}

/** Reads the records of the block of `step` between `from` and `to`. Byte strings are views of `bytes`. */
export class StepBlock<W> {
  readonly #bytes: Buffer;
  readonly #step: number;
  readonly #actionOf: (text: string) => E.Either<string, W>;
  readonly #events: StepEvent[] = [];
  readonly #actions: W[] = [];
  readonly #abridgedSends: AbridgedSend[] = [];
  /** The message of each record that has one, by the record's number. */
  readonly #messages: (Uint8Array | undefined)[] = [];

  constructor(bytes: Buffer, step: number, actionOf: (text: string) => E.Either<string, W>) {
    this.#bytes = bytes;
    this.#step = step;
    this.#actionOf = actionOf;
  }

  read(from: number, to: number, table: ActionTable<W>): E.Either<BlockFault, StepRecord<W>> {
    let at = from;
    for (let record = 0; at < to; record++) {
      const payload = this.#payload(record, at, to);
      if (E.isLeft(payload)) return payload;
      const why = this.#take(payload.right, record, table);
      if (why !== undefined) return fault(record, why);
      at = payload.right.to + checksumBytes;
    }
    const whole = { step: this.#step, events: this.#events, actions: this.#actions, touches: [] };
    const step = this.#abridgedSends.length === 0 ? whole : { ...whole, abridgedSends: this.#abridgedSends };
    const stateDigest = table.get(stateDigestNumber) as StepRecord<W>['stateDigest'];
    table.delete(stateDigestNumber);
    return E.right(stateDigest === undefined ? step : { ...step, stateDigest });
  }

  #payload(record: number, at: number, to: number): E.Either<BlockFault, Payload> {
    const bytes = this.#bytes;
    const from = at + recordHeaderBytes;
    if (from + checksumBytes > to) return fault(record, 'the block ends in the middle of a record');
    const index = bytes.readUInt32BE(at + 1);
    const length = bytes.readUInt32BE(at + 5);
    const end = from + length;
    const whole = end + checksumBytes <= to;
    const intact = whole && bytes.readUInt32BE(end) === recordChecksum(bytes, at, end, this.#step);
    if (!intact) return fault(record, 'it fails its checksum');
    if (index > record) return fault(record, `it is missing: record ${index} follows`);
    if (index < record) return fault(record, `found record ${index} in its place`);
    return E.right({ kind: bytes[at] as number, from, to: end });
  }

  /** Decodes a record into the step. Returns the reason if the record is invalid. */
  #take({ kind, from, to }: Payload, record: number, table: ActionTable<W>): string | undefined {
    const bytes = this.#bytes;
    const length = to - from;
    switch (kind) {
      case recordKinds.receive:
        return this.#packet('receive', record, from, to);
      case recordKinds.send:
        return this.#packet('send', record, from, to);
      case recordKinds.sameSend:
        return this.#packet('sameSend', record, from, to);
      case recordKinds.abridgedSend:
        return this.#abridged(from, to);
      case recordKinds.self:
        return this.#self(record, this.#view(from, to));
      case recordKinds.sameSelf:
        return this.#self(record, this.#same(from, to));
      case recordKinds.clock:
        if (length !== endPointBytes) return 'a clock reading must have six bytes';
        this.#events.push({ tag: 'clock', timeMs: bytes.readUIntBE(from, endPointBytes) });
        return undefined;
      case recordKinds.timeout:
        this.#events.push({ tag: 'timeout' });
        return undefined;
      case recordKinds.action:
        return this.#define(from, to, table);
      case recordKinds.actions:
        return this.#act(from, to, table);
      default:
        return `it has the unknown kind ${kind}`;
    }
  }

  #view(from: number, to: number): Uint8Array {
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + from, Math.max(to - from, 0));
  }

  #same(from: number, to: number): Uint8Array | undefined {
    return to - from === 4 ? this.#messages[this.#bytes.readUInt32BE(from)] : undefined;
  }

  /** The endpoint at the start of a payload, and the offset after it. */
  #endPoint(from: number, to: number): readonly [EndPoint | undefined, end: number] {
    const textAt = from + endPointBytes;
    if (textAt > to) return [undefined, to];
    const packed = this.#bytes.readUIntBE(from, endPointBytes);
    if (packed % portSpan !== 0) return [unpackEndPoint(packed), textAt];
    const end = textAt + packed / portSpan;
    return [end > to ? undefined : endPointInText(this.#view(textAt, end)), end];
  }

  #packet(kind: 'receive' | 'send' | 'sameSend', record: number, from: number, to: number): string | undefined {
    const tag = kind === 'receive' ? kind : 'send';
    const [other, messageAt] = this.#endPoint(from, to);
    if (other === undefined) return `a ${recordName(recordKinds[tag])} has no endpoint`;
    const message = kind === 'sameSend' ? this.#same(messageAt, to) : this.#view(messageAt, to);
    if (message === undefined) return 'it refers to a record that has no message';
    this.#messages[record] = message;
    this.#events.push(tag === 'receive' ? received(other, message) : { tag, target: other, bytes: message });
    return undefined;
  }

  #abridged(from: number, to: number): string | undefined {
    const [target, at] = this.#endPoint(from, to);
    if (target === undefined || to - at !== abridgedBytes) return 'an abridged send needs an endpoint and eight bytes';
    const bytes = this.#bytes;
    this.#abridgedSends.push({ target, length: bytes.readUInt32BE(at), checksum: bytes.readUInt32BE(at + 4) });
    return undefined;
  }

  #self(record: number, message: Uint8Array | undefined): string | undefined {
    if (message === undefined) return 'it refers to a record that has no message';
    this.#messages[record] = message;
    this.#events.push({ tag: 'self', bytes: message });
    return undefined;
  }

  #define(from: number, to: number, table: ActionTable<W>): string | undefined {
    if (to - from < actionNumberBytes) return 'an action has no number';
    const action = this.#actionOf(this.#bytes.toString('utf8', from + actionNumberBytes, to));
    if (E.isLeft(action)) return `an action cannot be read (${action.left})`;
    table.set(this.#bytes.readUInt32BE(from), action.right);
    return undefined;
  }

  #act(from: number, to: number, table: ActionTable<W>): string | undefined {
    for (let at = from; at + actionNumberBytes <= to; at += actionNumberBytes) {
      const number = this.#bytes.readUInt32BE(at);
      const action = table.get(number);
      if (action === undefined) return `action ${number} is used before it is defined`;
      this.#actions.push(action);
    }
    return undefined;
  }
}

const received = (source: EndPoint, bytes: Uint8Array): StepEvent => ({ tag: 'receive', source, bytes });
