/** What nodes store of a user's service: request lines, replies, states, and the messages in the WAL of `handlers`. */
import { PersistentMap, S, service, toPlain } from '../../src/index.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { bytesOf, machineOf, textOf } from '../../src/services/machine.js';
import { endPoint } from '../../src/spec/endpoint.js';
import type { Format } from './formats.js';

const entry = S.struct({ tags: S.list(S.text(8), 2), data: S.bytes(4), owner: S.nullable(S.text(8)) });

const api = service({
  name: 'sample',
  init: PersistentMap.of<string, { tags: readonly string[]; data: Uint8Array; owner: string | null }>([]),
  requests: {
    put: {
      args: { key: S.text(8), tags: S.list(S.text(8), 2), data: S.bytes(4), owner: S.nullable(S.text(8)) },
      apply: (entries, { key, ...value }) => (entries.has(key) ? { error: 'taken' } : [entries.set(key, value), 'ok']),
    },
    get: { args: { key: S.text(8) }, returns: S.nullable(entry), read: (entries, { key }) => entries.get(key) ?? null },
  },
});

/** Lines as the logs of release 0.3.0 hold them. Replay compares the replies, including the text of a refusal. */
const lines = ['put k [] ab null', 'put k [] cd ann', 'get k', 'get absent', 'get', 'get 123456789', 'drop k'];

const messages = [
  { tag: 'put', seqno: 1, key: 'k', tags: ['a b'], data: Uint8Array.of(0, 255), owner: null },
  { tag: 'putReply', seqno: 1, result: 'ok' },
  { tag: 'get', seqno: 2, key: 'k' },
  { tag: 'getReply', seqno: 2, result: null },
  { tag: 'refused', seqno: 3, error: 'taken' },
  { tag: 'redirect', seqno: 4, leader: endPoint('10.0.0.1:7000') },
] as const;

/** New forms may be added beside these samples, but the samples must keep their meaning. */
export const serviceFormat = (): Format => {
  const machine = machineOf<unknown>(api);
  let state = machine.initial;
  const log = lines.map((line) => {
    const applied = machine.apply(state, bytesOf(line));
    state = applied.state;
    return `${line} -> ${textOf(applied.reply)}`;
  });
  const { encode } = codecOf(api.messages);
  return {
    name: 'service',
    version: 1,
    versionIn: 'no file records it, so add a new form beside the old one instead',
    parts: {
      log: log.join('\n'),
      state: JSON.stringify(toPlain(state)),
      messages: messages.map((message) => `${message.tag} ${Buffer.from(encode(message)).toString('hex')}`).join('\n'),
    },
  };
};
