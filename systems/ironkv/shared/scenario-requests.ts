/**
 * Parses the requests in scenarios: `open`, `SESSION.NONCE SEQNO set KEY VALUE`, the same with `get KEY`, and
 * `shard SEQNO FROM TO @HOST`. A `TO` of `end` means the end of the key space.
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { KvMessage } from './messages.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const request = /^(\d+)\.(\d+) (\d+) (set|get) (\w+)(?: (\w+))?$/;
const shard = /^shard (\d+) (\w+) (\w+) (\S+)$/;

/** Parses `words` into a message. Returns `undefined` if they match none of the forms above. */
export const said = (words: string): KvMessage | undefined => {
  if (words === 'open') return { tag: 'open', nonce: 7 };
  const [, count, from = '', to = '', host] = shard.exec(words) ?? [];
  if (host !== undefined) {
    const range = { lo: bytes(from), hi: to === 'end' ? null : bytes(to) };
    return { tag: 'shard', seqno: Number(count), ...range, recipient: host as EndPoint };
  }
  const [, number, nonce, seqno, verb, name = '', value] = request.exec(words) ?? [];
  if (verb === undefined || (verb === 'set') !== (value !== undefined)) return undefined;
  const key = bytes(name);
  const command =
    value === undefined
      ? ({ tag: 'get', key } as const)
      : ({ tag: 'set', key, value: bytes(value), when: 'always' } as const);
  const session = { number: Number(number), nonce: Number(nonce) };
  return {
    tag: 'request',
    session,
    seqno: Number(seqno),
    floor: Number(seqno),
    until: 1_000_000,
    ordered: false,
    command,
  };
};
