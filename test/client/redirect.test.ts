/** A client without sessions follows leader hints, and takes requests with arguments. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AskingCore } from '../../src/client/asking.js';
import { askedOf, askForms, isAsk, wordsOf } from '../../src/define/clients/ask-words.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const [a, b, c] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1'), endPoint('10.0.0.3:1')];

interface Message {
  readonly leader?: EndPoint;
}

/** A client that has sent one request to node a. */
const asking = () => {
  const sentTo: EndPoint[] = [];
  const core = new AskingCore<Message, string, never>(
    { targets: [a, b, c], request: () => ({}), answer: () => undefined, redirect: (_, __, { leader }) => leader },
    1,
    { send: (targets) => sentTo.push(...targets) > 0, settled: () => undefined },
    { retryMs: 100, retryMsMax: 100, random: () => 0.5 },
  );
  core.request(0, 'anything', 1_000);
  return { sentTo, hint: (source: EndPoint, leader: EndPoint) => core.onPacket(source, { leader }, 1) };
};

describe('a leader hint', () => {
  it('sends the request to that node at once', () => {
    const { sentTo, hint } = asking();
    hint(a, c);
    expect(sentTo).toEqual([a, c]);
  });

  it('is ignored if it names no other member, or comes from a node that is not being asked', () => {
    const { sentTo, hint } = asking();
    hint(a, a);
    hint(a, endPoint('10.0.0.9:1'));
    hint(b, c);
    expect(sentTo).toEqual([a]);
  });

  it('does not bounce a request forever between two nodes that name each other', () => {
    const { sentTo, hint } = asking();
    for (let i = 0; i < 10; i++) hint(i % 2 === 0 ? a : b, i % 2 === 0 ? b : a);
    expect(sentTo).toEqual([a, b, a, b]);
  });
});

describe('a request with arguments', () => {
  it('keeps any words as they are', async () => {
    const words = fc.array(fc.string({ unit: fc.constantFrom('a', ' ', '"', '\\', '\n', 'é') }));
    await fc.assert(fc.property(words, (given) => void expect(wordsOf(askedOf(given))).toEqual(given)));
  });

  it('must have the declared number of them', () => {
    const known = { asks: ['put a 1', 'size'], askArguments: { put: ['KEY', 'VALUE'] } };
    const asked = ['size', 'put b "x y"', 'put b', 'size 1', 'constructor'];
    expect(asked.filter((one) => isAsk(known, one))).toEqual(['size', 'put b "x y"']);
    expect(askForms(known)).toEqual({ size: [], put: ['KEY', 'VALUE'] });
  });
});
