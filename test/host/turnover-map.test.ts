import { expect, test } from 'vitest';
import { TurnoverMap } from '../../src/host/turnover-map.js';

test.each([10, 2000])("with %i entries under churn, it matches a Map's contents and order", (size) => {
  const [map, model] = [new TurnoverMap<number, number>(), new Map<number, number>()];
  for (let i = 0; i < 6000; i++) {
    for (const one of [map, model]) one.set(i, -i);
    expect(map.delete(i - size)).toBe(model.delete(i - size));
    if (i % 500 === 0) expect([map.size, map.get(i), ...map]).toEqual([model.size, model.get(i), ...model]);
  }
});

test('entries may be deleted while it is iterated, however many', () => {
  const map = new TurnoverMap<number, number>();
  for (let i = 0; i < 3000; i++) map.set(i, i);
  const seen = [];
  for (const key of map.keys()) {
    seen.push(key);
    map.delete(key + 1);
  }
  expect(seen).toEqual(Array.from({ length: 1500 }, (_, i) => 2 * i));
});
