import { expect, test } from 'vitest';
import type { ControlTransport } from '../../src/node/bootstrap/control-channel.js';
import { type BootstrapMessage, bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { PeerWatch } from '../../src/node/bootstrap/peer-watch.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const [b, c] = ['127.0.0.1:2', '127.0.0.1:3'].map(endPoint) as [EndPoint, EndPoint];

const watched = () => {
  const sent: { readonly target: EndPoint; readonly message: BootstrapMessage }[] = [];
  const passed: EndPoint[] = [];
  const transport: Pick<ControlTransport, 'sendAside'> = {
    sendAside: (target, bytes) => {
      const message = bootstrapCodec.decode(bytes);
      if (E.isRight(message)) sent.push({ target, message: message.right });
    },
  };
  const apart: (readonly EndPoint[])[] = [];
  const watch = new PeerWatch(transport, 100, 1, (members) => apart.push(members));
  const hear = (source: EndPoint, bytes: Uint8Array): void => {
    if (!watch.receive(source, bytes)) passed.push(source);
  };
  const answer = (source: EndPoint, question: number, understudy = false, birth = 1): void => {
    const why = understudy ? { code: 'X', rule: 'x', sinceMs: 1 } : null;
    const told = { tag: 'condition', question, birth, terms: new Uint8Array(16), missing: [] } as const;
    hear(source, bootstrapCodec.encode({ ...told, understudy: why }));
  };
  return { watch, sent, passed, apart, answer, hear };
};

test('a member is up once it answers, lost after four unanswered probes, and up again at the next answer', () => {
  const { watch, sent, answer } = watched();
  watch.ask([b, c]);
  expect(sent.map(({ target }) => target)).toEqual([b, c]);
  expect(watch.peers).toEqual([]);
  answer(b, 101);
  expect(watch.peers).toEqual([{ address: b, answers: true, isUnderstudy: false }]);
  for (let i = 0; i < 3; i++) watch.ask([b, c]);
  expect(watch.peers.map(({ answers }) => answers)).toEqual([true, false]);
  watch.ask([b, c]);
  expect(watch.peers.map(({ answers }) => answers)).toEqual([false, false]);
  answer(b, 105, true);
  expect(watch.peers[0]).toEqual({ address: b, answers: true, isUnderstudy: true });
  watch.ask([c]);
  expect(watch.peers.map(({ address }) => address)).toEqual([c]);
});

test('a peer with another cluster ID does not count as up, and a majority of such peers is reported once', () => {
  const { watch, answer, apart } = watched();
  watch.ask([b, c]);
  answer(b, 101, false, 2);
  answer(c, 101, false, 0);
  expect([watch.peers.map(({ answers }) => answers), apart]).toEqual([[false, true], []]);
  answer(c, 101, false, 2);
  answer(c, 101, false, 2);
  expect(apart).toEqual([[b, c]]);
});

test('members of two other clusters, or of one cluster at different times, are not a majority', () => {
  const { watch, answer, apart } = watched();
  watch.ask([b, c]);
  answer(b, 101, false, 2);
  answer(c, 101, false, 3);
  for (let i = 0; i < 4; i++) watch.ask([b, c]);
  answer(c, 105, false, 2);
  expect(apart).toEqual([]);
});

test('messages that answer no probe are passed on to the bootstrap host', () => {
  const { watch, passed, answer, hear } = watched();
  watch.ask([b]);
  answer(b, 101);
  expect(passed).toEqual([]);
  answer(b, 7);
  answer(c, 101);
  hear(b, bootstrapCodec.encode({ tag: 'inquire', question: 3 }));
  hear(b, Uint8Array.of(255));
  expect(passed).toEqual([b, c, b, b]);
  expect(watch.peers).toHaveLength(1);
});
