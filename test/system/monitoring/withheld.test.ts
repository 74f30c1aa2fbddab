/** What remains of exceptions and evidence in a node's log. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { thrown } from '../../../src/host/main-loop.js';
import { service } from '../../../src/index.js';
import { assertStorable } from '../../../src/protocol/purity/pure.js';
import { onRequestFailure } from '../../../src/services/failures.js';
import { stackOf } from '../../../src/spec/error-stack.js';
import { StopNode } from '../../../src/spec/stop-node.js';
import { failAssertion, inLabel } from '../../../src/tla/mpcal/shared/failure.js';
import { DataError } from '../../../src/tla/mpcal/values/data.js';
import { violationWords } from '../../../src/tools/status/violation-words.js';
import { exceptionWithoutData, violationWithoutData } from '../../../src/tools/status/withheld.js';

const errorOf = (run: () => void): unknown => {
  try {
    return run();
  } catch (error) {
    return error;
  }
};

const failsInside = (): void => {
  throw new Error('secret\n    at secret');
};

it.each<[string, unknown, RegExp]>([
  ['a wrapped exception', new Error('failed: secret', { cause: errorOf(failsInside) }), /at failsInside/],
  ['a thrown string', 'secret', /HOST_THREW/],
  ['a stop that quotes its cause', new StopNode('request 3: secret', { cause: new Error('secret') }), /request 3/],
  ['a state that cannot be stored', errorOf(() => assertStorable('put', {}, { secret: () => 0 })), /after put/],
  [
    'an assertion',
    inLabel(
      errorOf(() => failAssertion('x > 0', 'A.tla:3')),
      'P',
      1,
      'l',
    ),
    /A.tla:3: the assertion x > 0/,
  ],
  ['a bad expression', inLabel(new DataError('no key secret'), 'P', 1, 'l', 'A.tla:4'), /A.tla:4.*label l/],
])('%s keeps its place, and loses its data', (_, error, place) => {
  const logged = JSON.stringify(violationWithoutData(thrown(error)));
  expect(logged).toMatch(place);
  expect(logged).not.toContain('secret');
});

it("a system's own evidence is left out, whatever its fields are called", () => {
  const evidence = { component: 'secret', message: 'secret', index: 'secret' };
  expect(violationWithoutData({ code: 'STEP_INVARIANT', rule: 'r', evidence }).evidence).toEqual({});
});

const lookalike = fc
  .array(
    fc.constantFrom(
      ...['\n', '\r', '\u2028', '\nrethrown as ', 'secretError: ', 'secret', '    at '],
      ...[
        '\n    at secret (/secret.js:1:2)',
        '\n    at run (file://secret/share/job.mjs:12:5)',
        '\n    at secret (<anonymous>)',
      ],
    ),
  )
  .map((parts) => parts.join(''));

class Named extends Error {
  override name = 'Named';
}

const quoting: Record<string, (text: string) => unknown> = {
  message: (text) => new Error(text),
  subclass: (text) => new Named(text),
  cause: (text) => new Error(text, { cause: new TypeError(text) }),
  'error of Node.js': (text) => errorOf(() => Buffer.alloc(1, 'a', `?${text}` as never)),
  name: (text) => Object.assign(new Error('failed'), { name: text }),
  'changed message': (text) => Object.assign(new Error(text), { message: `while parsing: ${text}` }),
  'replaced stack': (text) => Object.assign(new Error('failed'), { stack: text }),
};

it.each(Object.keys(quoting))("no line of a client's text in the %s is taken for a frame", async (kind) => {
  const keepsPlace = ['message', 'subclass', 'cause', 'error of Node.js'].includes(kind);
  const withholds = (text: string): void => {
    const error = quoting[kind](text);
    const violation = violationWithoutData(thrown(error));
    const logged = exceptionWithoutData(stackOf(error));
    expect(JSON.stringify([violation, violationWords(violation), logged])).not.toContain('secret');
    if (keepsPlace) expect(logged.message).toContain('withheld.test.ts:');
  };
  await fc.assert(fc.property(lookalike, withholds));
});

const throwingGetter = (name: string): Error =>
  Object.defineProperty(new RangeError('a'), name, {
    get: () => {
      throw new Error('getter');
    },
  });

it.each<[string, () => unknown]>([
  ['a message that is no text', () => Object.assign(new RangeError('a'), { message: undefined })],
  ['a symbol as its message', () => Object.assign(new TypeError('a'), { message: Symbol('a') })],
  ['a stack that is no text', () => Object.assign(new Error('a'), { stack: 7 })],
  ['no prototype', () => Object.create(null)],
  ...['message', 'stack', 'name', 'cause'].map((name) => [`a ${name} that throws`, () => throwingGetter(name)]),
])('an exception with %s fails only its request', async (_, make) => {
  const fail = {
    apply: () => {
      throw make();
    },
  };
  const reported = new Promise((done) => {
    const stop = onRequestFailure(({ stack }) => {
      stop();
      done(exceptionWithoutData(stack).message);
    });
  });
  const [state, reply] = service({ name: 'odd', init: 1, requests: { fail } }).apply(1, { tag: 'fail' });
  expect([state, reply]).toEqual([1, { error: expect.stringContaining('internal error: fail threw') }]);
  expect(await reported).toContain('was thrown');
});
