/** The parts that clients of sessions are made of. */
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { drawToken } from '../../src/client/draw-token.js';
import { RetryClock } from '../../src/client/retry-clock.js';
import { SessionWindow } from '../../src/client/session-window.js';
import { TimedClient, type TimedPort } from '../../src/client/timed-client.js';
import { WaitingQueue } from '../../src/client/waiting-queue.js';

describe('the token of a session', () => {
  it('has 53 random bits', () => {
    const drawn = Array.from({ length: 200 }, drawToken);
    expect(drawn.every((token) => Number.isSafeInteger(token) && token >= 0)).toBe(true);
    // Each bit is 0 in all of them, or 1, once in 2^199 runs.
    for (let bit = 0; bit < 53; bit++) {
      expect(new Set(drawn.map((token) => Math.floor(token / 2 ** bit) % 2)).size).toBe(2);
    }
  });
});

describe('the window of a session', () => {
  it('issues each seqno once, respects its size, and has the lowest unsettled seqno as its floor', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 6 }),
        fc.nat(9),
        fc.array(fc.nat(), { maxLength: 80 }),
        (size, next, choices) => {
          const window = new SessionWindow<string, { seqno: number }>({ session: 's', next, openedAtMs: 0 }, size);
          const outstanding: { seqno: number }[] = [];
          let given = next;
          for (const choice of choices) {
            if (choice % 2 === 0 && !window.full) {
              const request = { seqno: -1 };
              window.add(request);
              expect(request.seqno).toBe(given++);
              outstanding.push(request);
            } else if (outstanding.length > 0) {
              const [settled] = outstanding.splice(choice % outstanding.length, 1) as [{ seqno: number }];
              window.remove(settled);
              expect(window.get(settled.seqno)).toBeUndefined();
            }
            expect(window.floor).toBe(outstanding[0]?.seqno ?? given);
            expect(window.full).toBe(given - window.floor >= size);
            expect([window.next, window.size, window.all()]).toEqual([given, outstanding.length, outstanding]);
            for (const request of outstanding) expect(window.get(request.seqno)).toBe(request);
          }
        },
      ),
    );
  });

  it('refuses a request when it is full', () => {
    const window = new SessionWindow<string, { seqno: number }>({ session: 's', next: 0, openedAtMs: 0 }, 1);
    window.add({ seqno: -1 });
    expect(() => window.add({ seqno: -1 })).toThrow('full');
  });
});

describe('a queued request', () => {
  it('is taken in arrival order, unless it was put back or expired', async () => {
    await fc.assert(
      fc.property(fc.array(fc.record({ act: fc.nat(4), deadlineMs: fc.nat(20) }), { maxLength: 60 }), (acts) => {
        const queue = new WaitingQueue<{ readonly deadlineMs: number }>();
        let model: { readonly deadlineMs: number }[] = [];
        for (const { act, deadlineMs } of acts) {
          if (act <= 1) {
            const item = { deadlineMs };
            queue.push(item);
            model.push(item);
          } else if (act === 2) expect(queue.shift()).toBe(model.shift());
          else if (act === 3) {
            const back = [{ deadlineMs }, { deadlineMs: deadlineMs + 1 }];
            queue.putBack(back);
            model = [...back, ...model];
          } else {
            expect(queue.takeExpired(deadlineMs)).toEqual(model.filter((item) => item.deadlineMs <= deadlineMs));
            model = model.filter((item) => item.deadlineMs > deadlineMs);
          }
          expect(queue.first).toBe(model[0]);
          expect(queue.empty).toBe(model.length === 0);
          expect(queue.deadlineMs).toBe(Math.min(...model.map((item) => item.deadlineMs)));
        }
      }),
    );
  });
});

describe('the clock of a client', () => {
  it('wakes at its earliest deadline, and postpones that only on request', () => {
    const clock = new RetryClock({ retryMs: 100, retryMsMax: 400, random: () => 0.5 });
    clock.wakeBy(500);
    expect(clock.after(0, 100)).toBe(100);
    clock.wakeBy(300);
    expect(clock.wakeAtMs).toBe(100);
    clock.sleepUntil(300);
    expect(clock.wakeAtMs).toBe(300);
  });

  it('backs off up to its limit', () => {
    const clock = new RetryClock({ retryMs: 100, retryMsMax: 400, random: () => 0.5 });
    const retry = { waitMs: 100, retryAtMs: 100 };
    const waits = Array.from({ length: 5 }, () => {
      clock.backOff(retry, 0);
      return retry.retryAtMs;
    });
    expect(waits).toEqual([150, 225, 338, 400, 400]);
  });
});

describe('a client with a timer', () => {
  it('wakes in time for a request whose send was deferred', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    let onWake: () => void = () => undefined;
    let wakes = 0;
    const port = {
      wakeAtMs: Infinity,
      request: () => 1,
      onTime: () => {
        port.wakeAtMs = Infinity;
        wakes++;
      },
      onSettled: () => undefined,
      onWake: (callback: () => void) => {
        onWake = callback;
      },
      close: () => Promise.resolve(),
    } satisfies TimedPort<string, string>;
    const client = new TimedClient<string, string>(port);
    // The request waits in the core, which sends it, and sets its retry, later in the turn.
    client.ask('asked', 5000, () => undefined);
    port.wakeAtMs = performance.now() + 5;
    onWake();
    vi.advanceTimersByTime(4);
    expect(wakes).toBe(0);
    vi.advanceTimersByTime(1);
    expect(wakes).toBe(1);
    await client.close();
  });
});
