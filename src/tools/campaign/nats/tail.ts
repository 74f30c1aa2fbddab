/** Reads a stream in order and without gaps, across restarts of the server. */
import { AckPolicy, type Consumer, DeliverPolicy, type JetStreamManager, type JsMsg } from '@nats-io/jetstream';
import { nanos } from '@nats-io/transport-node';
import type { Connection } from './connection.js';
import { isConsumerGone } from './errors.js';

/** What to read. */
export interface TailOptions {
  readonly stream: string;
  readonly subject: string;
  /** The tail yields `quiet` after this long without a message. At least 1000. */
  readonly quietMs: number;
  readonly signal: AbortSignal;
}

const fetchMax = 1000;

/** A fetch that lasts this much longer than it should is abandoned. */
const overdueMs = 5000;

/** The server removes the consumer of a reader that has gone after this long. */
const abandonedMs = 60_000;

/** Yields every message of the subject, old and new, until the signal aborts. */
export async function* tail(
  connection: Connection,
  manager: JetStreamManager,
  { stream, subject, quietMs, signal }: TailOptions,
): AsyncGenerator<JsMsg | 'quiet'> {
  let nextSequence = 1;
  let consumer: Consumer | undefined;
  let delivered = 0;
  let batch = fetchMax;
  while (!signal.aborted) {
    try {
      if (consumer === undefined) {
        const config = {
          filter_subject: subject,
          deliver_policy: DeliverPolicy.StartSequence,
          opt_start_seq: nextSequence,
          ack_policy: AckPolicy.None,
          inactive_threshold: nanos(abandonedMs),
          mem_storage: true,
        };
        const info = await connection.attempt(manager.consumers.add(stream, config));
        consumer = manager.jetstream().consumers.getConsumerFromInfo(info);
        delivered = 0;
        // The server copies its `max_request_batch` into each consumer.
        batch = Math.min(fetchMax, info.config.max_batch || fetchMax);
      }
      const before = delivered;
      const messages = await consumer.fetch({ max_messages: batch, expires: quietMs });
      const stop = (): void => messages.stop();
      signal.addEventListener('abort', stop);
      // After a reconnection, the client waits forever for a consumer whose server is down.
      const overdue = setTimeout(stop, quietMs + overdueMs);
      try {
        if (signal.aborted) return;
        for await (const message of messages) {
          // A message was lost with the connection. This consumer will not send it again, but a new one will.
          if (message.info.deliverySequence !== ++delivered) {
            consumer = undefined;
            break;
          }
          nextSequence = message.seq + 1;
          yield message;
        }
      } finally {
        clearTimeout(overdue);
        signal.removeEventListener('abort', stop);
        stop();
      }
      if (consumer === undefined || delivered !== before || signal.aborted) continue;
      // Silence may also mean that the last messages were lost, or that a restart removed the consumer.
      if ((await connection.attempt(consumer.info())).delivered.consumer_seq === delivered) yield 'quiet';
      else consumer = undefined;
    } catch (error) {
      consumer = undefined;
      if (!(isConsumerGone(error) || signal.aborted)) await connection.pauseAfter(error);
    }
  }
}
