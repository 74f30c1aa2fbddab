import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PendingRequests } from '../../src/client/pending-requests.js';

test('a pending request is returned once by its ID, however far apart the IDs are', async () => {
  const id = fc.tuple(fc.nat(3), fc.constantFrom(0, 4, 64, 1024, 2048, 2 ** 31, 2 ** 40)).map(([a, b]) => a + b);
  await fc.assert(
    fc.property(fc.array(fc.tuple(id, fc.nat(30)), { maxLength: 100, size: 'max' }), (moves) => {
      const [underWay, model] = [new PendingRequests<number>(), new Map<number, number>()];
      for (const [value, [at, kind]] of moves.entries()) {
        if (kind === 0) {
          underWay.clear();
          model.clear();
        } else if (kind < 8 || model.has(at)) {
          expect(underWay.take(at)).toBe(model.get(at));
          model.delete(at);
        } else {
          underWay.put(at, value);
          model.set(at, value);
        }
        expect(underWay.size).toBe(model.size);
      }
      expect(underWay.all()).toEqual([...model].sort(([a], [b]) => a - b).map(([, value]) => value));
    }),
  );
});
