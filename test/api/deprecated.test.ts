/** The edges of the deprecated calls. `first-release.integration.test.ts` runs whole programs that use them. */
import { describe, expect, it } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { encodeCommand, ironrsm, KvClient, kv } from '../../systems/ironrsm/index.js';
import { ironrsm as registered } from '../../systems/ironrsm/system.js';

const key = Buffer.from('k');
const value = Buffer.from('text');

/** A client whose requests the application executes directly. */
const localClient = (): KvClient => {
  let state = kv.initial;
  return new KvClient({
    request: async (request) => {
      const applied = kv.apply(state, request, 0);
      state = applied.state;
      return E.right(applied.reply);
    },
  });
};

describe('KvClient.all', () => {
  it('answers current commands with current replies', async () => {
    const replies = await localClient().all([
      { tag: 'set', key, value, when: 'always' },
      { tag: 'increment', key, by: 1 },
    ]);
    expect(replies).toEqual(
      E.right([
        { tag: 'done', done: true },
        { tag: 'failed', error: 'NOT_AN_INTEGER' },
      ]),
    );
  });

  it('answers legacy commands with legacy replies', async () => {
    const replies = await localClient().all([
      { tag: 'set', key, value },
      { tag: 'incr', key },
    ]);
    expect(replies).toEqual(E.right([{ tag: 'ok' }, { tag: 'error', error: 'NOT_AN_INTEGER' }]));
  });

  it('refuses a legacy command with a bad argument', async () => {
    expect(await localClient().all([{ tag: 'add', key, by: 0.5 }])).toMatchObject({ left: { tag: 'BadArgument' } });
  });
});

describe('encodeCommand', () => {
  it('encodes a legacy command as its successor', () => {
    const legacy = encodeCommand({ tag: 'all', commands: [{ tag: 'del', key }] });
    expect(legacy).toEqual(encodeCommand({ tag: 'all', expected: [], commands: [{ tag: 'delete', key }] }));
  });

  it('says what replaces a swap', () => {
    expect(() => encodeCommand({ tag: 'swap', key, value })).toThrow('Use KvClient.swap');
  });
});

it('exports the same system that the command line uses', () => {
  expect(ironrsm).toBe(registered);
});
