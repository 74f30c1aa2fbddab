/** Transports of plain bytes whose host names a table of the test resolves. */
import { onTestFinished } from 'vitest';
import type { NameEvent } from '../../../src/network/names/options.js';
import { openTransport, type Transport, type TransportOptions } from '../../../src/network/transport.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';

/** The DNS records that a transport sees. */
export type Records = Record<string, readonly string[] | undefined>;

export interface Named {
  readonly transport: Transport<Uint8Array>;
  readonly events: NameEvent[];
  readonly lookups: string[];
  /** Everything received so far, as `SOURCE TEXT`. */
  received(): readonly string[];
  say(target: EndPoint, text: string): void;
}

/** Opens a transport. If `bind` is one of `members`, it is a member of a running cluster. */
export const openNamed = async (
  bind: TransportOptions<Uint8Array>['bind'],
  members: readonly EndPoint[],
  records: Records,
  options: Partial<TransportOptions<Uint8Array>>,
  events: NameEvent[] = [],
): Promise<Named> => {
  const lookups: string[] = [];
  const resolve = async (host: string): Promise<readonly string[]> => {
    lookups.push(host);
    return records[host] ?? Promise.reject(Object.assign(new Error(host), { code: 'ENOTFOUND' }));
  };
  const member = members.some((one) => one === bind);
  const opened = await openTransport<Uint8Array>({
    bind,
    member,
    clusterName: 'test',
    codec: { encode: (bytes) => bytes, decode: (bytes) => E.right(bytes) },
    datagramBytesMax: 1200,
    inboxMessagesMax: 1000,
    messageIdBase: 0,
    nowMs: () => performance.now(),
    names: { known: members, members: () => members, resolve, onEvent: (event) => events.push(event) },
    ...options,
  });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const transport = opened.right;
  onTestFinished(() => transport.close());
  // As in IronRSM, the header does not tell members apart, so only the source does.
  const lives = new Map(members.map((one, i) => [one, i + 1]));
  if (member) transport.enter({ configuration: 1, birth: 1, lives, hearsAllLives: true });
  const received: string[] = [];
  return {
    transport,
    events,
    lookups,
    received: () => {
      for (let datum = transport.inbox.shift(); datum !== undefined; datum = transport.inbox.shift())
        received.push(`${datum.packet.source} ${Buffer.from(datum.packet.message)}`);
      return received;
    },
    say: (target, text) => {
      transport.send(target, Buffer.from(text));
      transport.flush();
    },
  };
};
