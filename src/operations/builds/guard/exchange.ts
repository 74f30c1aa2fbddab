/**
 * How clients and starting nodes fetch a description of a node's code, page by page, on the bootstrap's channel. It
 * never reaches the log, so replicas of earlier releases execute the same bytes as current ones.
 *
 * Each request travels with a bootstrap inquiry that nodes with a description ignore. An answer to the inquiry
 * therefore proves that the node has none, whereas silence could be a lost packet.
 */
import { deflateSync, inflateSync } from 'node:zlib';
import { messagesOf, S } from '../../../network/codec/fields.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import type { ControlTransport } from '../../../node/bootstrap/control-channel.js';
import { drawNumber } from '../../../node/bootstrap/draw.js';
import { bootstrapCodec } from '../../../node/bootstrap/messages.js';
import { equalBytes } from '../../../spec/bytes.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { pageBytes, pagesMax } from '../../admin/reports/report-messages.js';

/** Clients ask for the layout of requests, and nodes for the whole record. */
export type Topic = 'layout' | 'record';

type Sender = Pick<ControlTransport, 'sendAside'>;

const magic = 'code';
const head = { magic: S.text(magic.length), nonce: S.nat, page: S.int(0, pagesMax - 1) };
const codec = codecOf(
  messagesOf({
    // The padding keeps a forged source address from amplifying a flood.
    request: { ...head, topic: S.literal('layout', 'record'), padding: S.bytes(pageBytes) },
    page: { ...head, pages: S.nat, bytes: S.bytes(pageBytes) },
  }),
);

const messageIn = (bytes: Uint8Array) => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right : undefined;
};

/** Other inquiries have numbers from 1. */
const question = 0;
const inquiry = bootstrapCodec.encode({ tag: 'inquire', question });
const padding = new Uint8Array(pageBytes);
const retryMs = 100;

/** How long a starting node waits for a description. */
export const peersWaitMs = 1500;

const textBytesMax = 64 * 1024 * 1024;

/** A description in the form in which it travels. */
export const packed = (description: unknown): Uint8Array => deflateSync(JSON.stringify(description));

/** Answers a request, unless `describe` returns nothing. Returns `false` for any other message of the channel. */
export const answerQuery = (
  transport: Sender,
  source: EndPoint,
  bytes: Uint8Array,
  describe: (topic: Topic) => Uint8Array | undefined,
): boolean => {
  const request = messageIn(bytes);
  if (request?.tag !== 'request') return equalBytes(bytes, inquiry);
  const { nonce, page, topic } = request;
  const whole = request.padding.length === pageBytes ? describe(topic) : undefined;
  if (whole === undefined) return true;
  const part = whole.subarray(page * pageBytes, (page + 1) * pageBytes);
  const reply = { magic, nonce, page, pages: Math.ceil(whole.length / pageBytes), bytes: part };
  transport.sendAside(source, codec.encode({ tag: 'page', ...reply }));
  return true;
};

/** Asks each target until it has answered, or until `stop`. The answer of a node without a description is `null`. */
export class CodeQuery<A> {
  readonly #transport: Sender;
  readonly #topic: Topic;
  readonly #onAnswer: (answer: A | null, source: EndPoint) => void;
  readonly #nonce = drawNumber();
  /** The pages so far, of each target that has not answered in full. */
  readonly #pages: Map<EndPoint, Uint8Array[]>;
  readonly #timer = setInterval(() => this.#askAll(), retryMs);

  constructor(
    transport: Sender,
    targets: readonly EndPoint[],
    topic: Topic,
    onAnswer: (answer: A | null, source: EndPoint) => void,
  ) {
    this.#transport = transport;
    this.#topic = topic;
    this.#onAnswer = onAnswer;
    this.#pages = new Map(targets.map((target) => [target, []]));
    this.#askAll();
  }

  get isOver(): boolean {
    return this.#pages.size === 0;
  }

  stop(): void {
    this.#pages.clear();
    clearInterval(this.#timer);
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not an answer. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = messageIn(bytes);
    if (message?.tag !== 'page') {
      const other = bootstrapCodec.decode(bytes);
      const hasNone = E.isRight(other) && other.right.tag === 'condition' && other.right.question === question;
      if (hasNone) this.#answered(source, null);
      return hasNone;
    }
    const pages = this.#pages.get(source);
    if (message.nonce !== this.#nonce || message.page !== pages?.length) return true;
    if (pages.push(Buffer.from(message.bytes)) < message.pages) {
      this.#ask(source, pages.length);
      return true;
    }
    // If the description changed between two pages, it fails its checksum, and the next retry starts over.
    const text = (): string =>
      inflateSync(Buffer.concat(pages.splice(0)), { maxOutputLength: textBytesMax }).toString();
    const answer = E.tryCatch((): A | null => JSON.parse(text()), String);
    if (E.isRight(answer)) this.#answered(source, answer.right);
    return true;
  }

  #answered(source: EndPoint, answer: A | null): void {
    if (!this.#pages.delete(source)) return;
    if (this.isOver) this.stop();
    this.#onAnswer(answer, source);
  }

  #askAll(): void {
    for (const [target, { length }] of this.#pages) {
      this.#ask(target, length);
      this.#transport.sendAside(target, inquiry);
    }
  }

  #ask(target: EndPoint, page: number): void {
    const request = { magic, nonce: this.#nonce, page: page % pagesMax, topic: this.#topic, padding };
    this.#transport.sendAside(target, codec.encode({ tag: 'request', ...request }));
  }
}
