/** The `boot` input, and the random numbers that it seeds. */
import { describe, expect, it } from 'vitest';
import { actionsOf, protocolOf } from '../../src/protocol/actions.js';
import { type Boot, bootSource, drawInt } from '../../src/spec/boot.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { O } from '../../src/spec/prelude.js';

describe('onBoot', () => {
  const { onBoot, when } = actionsOf<number, Boot>();
  const protocol = protocolOf('booting', () => 0, { start: onBoot((_, { seed }) => ({ state: seed, sends: [] })) });
  const from = (source: EndPoint) =>
    protocol.step(0, {
      tag: 'start',
      timeMs: 0,
      packet: { source, target: endPoint('10.0.0.1:1'), message: { tag: 'boot', seed: 7 } },
    });

  it("accepts only the runtime's packet", () => {
    expect(from(bootSource)).toEqual(O.some({ state: 7, sends: [] }));
    expect(from(endPoint('10.0.0.2:1'))).toEqual(O.none);
  });

  it('is what makes a protocol ask for the input', () => {
    expect(protocol.boot?.(3)).toEqual({ tag: 'boot', seed: 3 });
    expect(protocolOf('plain', () => 0, { idle: when(() => undefined) }).boot).toBeUndefined();
  });
});

describe('drawInt', () => {
  it('draws each number of its range about equally often', () => {
    const counts = new Map<number, number>();
    for (let i = 0, seed = 0; i < 4_000; i++) {
      const drawn = drawInt(seed, 3, 6);
      counts.set(drawn.value, (counts.get(drawn.value) ?? 0) + 1);
      seed = drawn.seed;
    }
    expect([...counts.keys()].sort()).toEqual([3, 4, 5, 6]);
    expect(Math.min(...counts.values())).toBeGreaterThan(900);
  });

  it('is Mulberry32, on which the replay of stored steps depends', () => {
    expect(drawInt(0, 0, 2 ** 32 - 1)).toEqual({ value: 1_144_304_738, seed: 0x6d2b79f5 });
  });

  it('keeps the seed for a range of one number, and refuses an empty one', () => {
    expect(drawInt(5, 2, 2)).toEqual({ value: 2, seed: 5 });
    expect(() => drawInt(5, 2, 1)).toThrow('two integers in ascending order, not 2 and 1');
  });
});
