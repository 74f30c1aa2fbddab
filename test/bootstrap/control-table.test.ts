import { expect, it } from 'vitest';
import { type ControlReceiver, ControlTable } from '../../src/node/bootstrap/control-table.js';
import { encodeIncarnations } from '../../src/node/bootstrap/incarnations-message.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { encodeDigest } from '../../src/node/digest-message.js';
import { CodeQuery } from '../../src/operations/builds/guard/exchange.js';
import { endPoint } from '../../src/spec/endpoint.js';

const peer = endPoint('10.0.0.1:7000');
const names: ControlReceiver[] = ['witness', 'confirmation', 'comparison', 'peers', 'codeGuard', 'participation'];

/** The receivers that are asked, if only `taker` takes the message. */
const askedFor = (bytes: Uint8Array, taker?: ControlReceiver) => {
  const [table, asked] = [new ControlTable(), [] as string[]];
  for (const name of names) table.set(name, { receive: () => asked.push(name) > 0 && name === taker });
  table.receive(peer, bytes);
  return asked;
};

it('a message goes only to the receivers of its topic, until one takes it', () => {
  const digest = encodeDigest({ birth: 1, position: 2, digest: 3 });
  expect(askedFor(digest, 'confirmation')).toEqual(['confirmation']);
  expect(askedFor(digest, 'comparison')).toEqual(['confirmation', 'comparison']);
  expect(askedFor(encodeIncarnations({ life: 1, configuration: 1, voters: [] }), 'peers')).toEqual(['peers']);
});

it('a topic may follow a tag', () => {
  const sent: Uint8Array[] = [];
  new CodeQuery({ sendAside: (_, bytes) => sent.push(bytes) }, [peer], 'record', () => undefined).stop();
  expect(sent.flatMap((bytes) => askedFor(bytes, 'codeGuard'))).toContain('codeGuard');
});

it.each([5, 0xc4, 2 ** 40])('the bootstrap gets its inquiry %i if no other receiver takes it', (question) => {
  expect(askedFor(bootstrapCodec.encode({ tag: 'inquire', question }))).toEqual(['peers', 'participation']);
});

it.each([[[]], [[0x94, 0xc4]], [[0x94, 0xc4, 200, 1]], [[0x94, 0xc4, 11, ...Buffer.from('constructor')]]])(
  'the bootstrap counts the invalid bytes %j',
  (bytes) => expect(askedFor(Uint8Array.from(bytes)).at(-1)).toBe('participation'),
);
