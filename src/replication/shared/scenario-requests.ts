/**
 * Parses client messages in scenarios: `open`, `SESSION.SEQNO set KEY VALUE`, `SESSION.SEQNO get KEY`, and
 * `read NUMBER KEY`, which bypasses the log.
 */
import { encodeCommand } from './applications/kv-commands.js';
import type { ServiceMessage } from './messages.js';
import { joined } from './requests.js';

/** All clients of a scenario use this session token, so every `open` gets the same session while that is live. */
const token = 7;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const get = (key: string): Uint8Array => joined([encodeCommand({ tag: 'get', key: bytes(key) })]).slice();

const set = (key: string, value: string): Uint8Array =>
  joined([encodeCommand({ tag: 'set', key: bytes(key), value: bytes(value), when: 'always' })]).slice();

/** Parses the text of a scenario's message. Returns `undefined` if it is not recognized. */
export const said = (words: string): ServiceMessage | undefined => {
  if (words === 'open') return { tag: 'open', token, ordered: false, opener: '' };
  const [, number, name = ''] = /^read (\d+) (\w+)$/.exec(words) ?? [];
  if (number !== undefined) return { tag: 'read', reader: token, number: Number(number), value: get(name) };
  const [, session, count, verb, key = '', value] = /^(\d+)\.(\d+) (set|get) (\w+)(?: (\w+))?$/.exec(words) ?? [];
  if (verb === undefined || (verb === 'set') !== (value !== undefined)) return undefined;
  const seqno = Number(count);
  const request = { session: Number(session), token, seqno, floor: seqno, until: 1_000_000 };
  return { tag: 'request', ...request, value: value === undefined ? get(key) : set(key, value) };
};
