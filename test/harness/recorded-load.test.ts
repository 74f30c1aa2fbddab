import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { RecordedLoad } from '../../src/tools/recorded-load.js';
import { judgeHistory, lostIncrements } from '../../src/tools/service.js';

const timeout = E.left({ tag: 'Timeout', message: 'no reply' });

/** One acknowledged increment, and one with an unknown outcome. */
const incrementedTwice = async (): Promise<RecordedLoad> => {
  const load = new RecordedLoad();
  for (const reply of [E.right(1), timeout]) {
    await load.record('a', { op: 'incr', key: 'k', args: [] }, async () => reply, Number);
    load.ledger.incremented('k', E.isRight(reply));
  }
  return load;
};

describe('a recorded load', () => {
  it.each([
    [null, 1, 'not'],
    ['1', 0, 'linearizable'],
    ['2', 0, 'linearizable'],
  ])('that reads back %s has lost %i increments', async (value, lost, verdict) => {
    const load = await incrementedTwice();
    const get = async () => E.right(value === null ? null : Buffer.from(value));
    expect(lostIncrements(load.ledger, await load.readNumbers({ get, close: vi.fn() }))).toBe(lost);
    expect(judgeHistory('kv', load.history)).toBe(verdict);
  });

  it('closes its reader if a read fails', async () => {
    const store = { get: async () => timeout, close: vi.fn() };
    await expect((await incrementedTwice()).readNumbers(store)).rejects.toThrow('"k" could not be read back: no reply');
    expect(store.close).toHaveBeenCalledOnce();
  });

  it("throws a client's error after the other clients have finished", async () => {
    const load = new RecordedLoad();
    const finished: number[] = [];
    load.run(3, async (index) => {
      if (index === 0) throw new Error('broken');
      while (load.isRunning) await setImmediate();
      finished.push(index);
    });
    await expect(load.stop()).rejects.toThrow('broken');
    expect(finished).toEqual([1, 2]);
  });
});
