/** Sends a request to several endpoints, and retries until all reply or time runs out. For clients only. */
import type { Codec } from '../network/codec/codec.js';
import type { Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';

/** A request to several nodes, and how to recognize a reply. */
export interface Question<M, A> {
  readonly targets: readonly EndPoint[];
  readonly message: M;
  /** Extracts the answer. Returns `undefined` for any other message. */
  readonly answerIn: (message: M) => A | undefined;
  /** The nodes that have left, according to an answer. They are no longer awaited. */
  readonly goneBy?: (answer: A) => readonly EndPoint[];
  /** Ends the wait early, once the answers so far suffice. */
  readonly isEnough?: (answers: ReadonlyMap<EndPoint, A>) => boolean;
  readonly timeoutMs: number;
}

/** The retransmission interval. */
const askAgainMs = 200;

/** The part of a transport that `askAll` needs. */
export type AskingTransport<M> = Pick<Transport<M>, 'inbox' | 'send' | 'flush' | 'onMessages'>;

/**
 * Returns the answers that arrived in time, by endpoint. Consumes every packet that reaches `transport` meanwhile. The
 * caller closes the transport.
 */
export const askAll = async <M, A>(
  transport: AskingTransport<M>,
  codec: Codec<M>,
  { targets, message, answerIn, goneBy, isEnough, timeoutMs }: Question<M, A>,
): Promise<ReadonlyMap<EndPoint, A>> => {
  const answers = new Map<EndPoint, A>();
  const awaited = new Set(targets);
  const bytes = codec.encode(message);
  const ask = (): void => {
    for (const target of awaited) transport.send(target, bytes);
    transport.flush();
  };
  await new Promise<void>((resolve) => {
    let timer: NodeJS.Timeout | undefined;
    const finish = (): void => {
      clearTimeout(timer);
      resolve();
    };
    // Count the timeout down in rounds. If this process stalls, a single timer for the whole wait would fire before the
    // replies that arrived meanwhile are read.
    const round = (leftMs: number): void => {
      timer = leftMs > askAgainMs ? setTimeout(round, askAgainMs, leftMs - askAgainMs) : setTimeout(finish, leftMs);
      ask();
    };
    transport.onMessages(() => {
      for (let d = transport.inbox.shift(); d !== undefined; d = transport.inbox.shift()) {
        const answer = answerIn(d.packet.message);
        const { source } = d.packet;
        if (answer === undefined || !targets.includes(source)) continue;
        answers.set(source, answer);
        for (const done of [source, ...(goneBy?.(answer) ?? [])]) awaited.delete(done);
      }
      if (awaited.size === 0 || isEnough?.(answers) === true) finish();
    });
    round(timeoutMs);
  });
  return answers;
};
