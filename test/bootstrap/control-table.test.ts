import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { type ControlReceiver, ControlTable } from '../../src/node/bootstrap/control-table.js';
import { encodeIncarnations } from '../../src/node/bootstrap/incarnations-message.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { encodeDigest } from '../../src/node/digest-message.js';
import { answerQuery, CodeQuery, packed } from '../../src/operations/builds/guard/exchange.js';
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

it.each(
  ['client', 'node'].flatMap((kind) => [
    [kind, 'one page', 'short'],
    [kind, 'several pages', randomBytes(5000).toString('hex')],
    [kind, 'no code', null],
  ]),
)('a %s gets a description of %s', (kind, _, description) => {
  const [own, asked] = [new ControlTable(), new ControlTable()];
  const asker = { receive: (from, bytes) => (kind === 'node' ? own : query).receive(from, bytes) };
  const inFlight: (() => void)[] = [];
  const wireTo = (table) => ({
    sendAside: (_, bytes: Uint8Array) => void inFlight.push(() => table.receive(peer, bytes)),
  });
  const condition = {
    tag: 'condition',
    question: 0,
    birth: 1,
    terms: new Uint8Array(16),
    missing: [],
    understudy: null,
  };
  asked.set('participation', { receive: () => wireTo(asker).sendAside(peer, bootstrapCodec.encode(condition)) });
  if (description !== null)
    asked.set('codeGuard', {
      receive: (from, bytes) => answerQuery(wireTo(asker), from, bytes, () => packed(description)),
    });
  const answers: unknown[] = [];
  const query = new CodeQuery(wireTo(asked), [peer], 'record', (answer) => answers.push(answer));
  own.set('codeGuard', query);
  for (const deliver of inFlight) deliver();
  query.stop();
  expect(answers).toEqual([description]);
});

it.each([5, 0xc4, 2 ** 40])('the bootstrap gets its inquiry %i if no other receiver takes it', (question) => {
  expect(askedFor(bootstrapCodec.encode({ tag: 'inquire', question }))).toEqual([
    'codeGuard',
    'peers',
    'participation',
  ]);
});

it.each([[[]], [[0x94, 0xc4]], [[0x94, 0xc4, 200, 1]], [[0x94, 0xc4, 11, ...Buffer.from('constructor')]]])(
  'the bootstrap counts the invalid bytes %j',
  (bytes) => expect(askedFor(Uint8Array.from(bytes)).at(-1)).toBe('participation'),
);
