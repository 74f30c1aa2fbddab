import { describe, expect, it } from 'vitest';
import { underOtherClock } from '../../src/refinement/host/other-clock.js';
import { E } from '../../src/spec/prelude.js';
import { add, client, codeOf, me, TallyHost, TallyNode, tallyProtocol, tallyRefinement } from './tally.js';

const readings = (): readonly unknown[] => [
  Date.now(),
  new Date().toISOString(),
  Date(),
  performance.now(),
  Math.random(),
];

describe('the clock under which the judge runs the protocol', () => {
  it("differs from the host's, however it is read", () => {
    const before = readings();
    const inside = underOtherClock(readings);
    for (const [i, reading] of inside.entries()) expect(reading).not.toBe(before[i]);
    expect(inside[0]).toBeLessThan(Date.UTC(2010, 0, 1));
  });

  it('moves with each reading, so that two replicas in one process do not agree by chance', () => {
    const [a, b] = underOtherClock(() => [Date.now(), Date.now()]);
    expect(a).not.toBe(b);
    const [c, d] = underOtherClock(() => [Math.random(), Math.random()]);
    expect(c).not.toBe(d);
  });

  it('does not affect dates with an explicit time', () => {
    const given = underOtherClock(() => new Date(0));
    expect(given.toISOString()).toBe('1970-01-01T00:00:00.000Z');
    expect(given).toBeInstanceOf(Date);
    expect(underOtherClock(() => new Date(2020, 1, 2).getDate())).toBe(2);
  });

  it('is uninstalled after both a return and an exception', () => {
    const { Date: date } = globalThis;
    const { now: dateNow } = Date;
    const { random } = Math;
    const { now } = performance;
    underOtherClock(() => undefined);
    expect(() =>
      underOtherClock(() => {
        throw new Error('the protocol failed');
      }),
    ).toThrow('the protocol failed');
    expect(globalThis.Date).toBe(date);
    expect(Math.random).toBe(random);
    expect(performance.now).toBe(now);
    expect(Date.now).toBe(dateNow);
  });
});

describe('a protocol that reads the clock', () => {
  const dated = (read: () => number): typeof tallyRefinement => ({
    ...tallyRefinement,
    protocol: {
      ...tallyProtocol,
      init: () => tallyProtocol.init(undefined, me),
      step: (state, step) => {
        const next = tallyProtocol.step(state, step);
        if (step.tag !== 'take' || next._tag === 'None') return next;
        return {
          ...next,
          value: { ...next.value, state: { ...next.value.state, total: next.value.state.total + read() } },
        };
      },
    },
  });

  class DatedHost extends TallyHost {
    readonly read: () => number;

    constructor(read: () => number) {
      super();
      this.read = read;
    }

    override take(...args: Parameters<TallyHost['take']>): void {
      super.take(...args);
      this.total += this.read();
    }

    override announce(): void {}
  }

  const asked = { source: client, target: me, message: add(1) };

  it.each([
    ['Date.now', () => Math.floor(Date.now() / 1e12)],
    ['Math.random', () => 1 + Math.floor(Math.random() * 1e9)],
  ])('is caught on the first step that does, although the host reads %s in the same millisecond', (_, read) => {
    const node = new TallyNode(new DatedHost(read), { refinement: dated(read) });
    expect(codeOf(node.step([asked]))).toBe('STATE_MISMATCH');
  });

  it('would pass if it read nothing', () => {
    const node = new TallyNode(new DatedHost(() => 5), { refinement: dated(() => 5) });
    expect(E.isRight(node.step([asked]))).toBe(true);
  });
});
