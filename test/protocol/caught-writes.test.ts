/** Writes to frozen state whose error the user's code catches. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { PersistentMap } from '../../src/index.js';
import { forgetUserCode, noteUserCode } from '../../src/protocol/purity/user-code.js';
import { formsOf } from './user-code.js';

const initial = () => ({ n: 0, items: [] as number[], users: PersistentMap.of([['ada', { n: 0 }]]) });
type State = ReturnType<typeof initial>;

const quietly = (write: (s: State) => unknown) => (s: State) => {
  try {
    write(s);
  } catch {
    // As a wrapper that only logs errors.
  }
  return s;
};

beforeEach(() => {
  noteUserCode({ catches: 'system.ts' });
  vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
});
afterEach(() => {
  forgetUserCode();
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

describe.each<[string, (s: State) => unknown, (s: State) => number]>([
  ['an assignment', (s) => s.n++, (s) => s.n],
  ['a push', (s) => s.items.push(1), (s) => s.items.length],
  ['a definition', (s) => Object.defineProperty(s, 'n', { value: 1 }), (s) => s.n],
  ['a write in a map', (s) => s.users.get('ada').n++, (s) => s.users.get('ada').n],
])('%s in a helper that catches its error', (_, write, read) => {
  const change = (s: State) => quietly(write)(s);

  it.each(['handler', 'handler with api', 'action', 'state machine', 'application'])('takes effect in: %s', (form) => {
    const { first, next } = formsOf(initial, change)[form];
    expect(read(next(first).own)).toBe(1);
  });

  it("fails a service's request from the version on that looks for it", () => {
    for (const form of ['service', 'service on an engine']) {
      const now = formsOf(initial, change)[form];
      const earlier = formsOf(initial, change, '0.7.0')[form];
      expect(now.next(now.first).reply).toContain('in place');
      expect(earlier.next(earlier.first).reply).toBe('"ok"');
    }
  });
});

it('a service may fall back to a copy after such an error', () => {
  const appended = (s: State) => {
    try {
      s.items.push(1);
      return s;
    } catch {
      return { ...s, items: [...s.items, 1] };
    }
  };
  const { first, next } = formsOf(initial, appended).service;
  expect(next(first)).toMatchObject({ reply: '"ok"', own: { items: [1] } });
});

it('IRONKEEL_CAUGHT_WRITES=refuse still runs the catch block instead', () => {
  vi.stubEnv('IRONKEEL_CAUGHT_WRITES', 'refuse');
  const { first, next } = formsOf(initial, (s) => quietly((own) => own.n++)(s)).handler;
  expect(next(first).own.n).toBe(0);
});
