import { expect, it } from 'vitest';
import { connectionBudget, lowLimitWarning } from '../../src/cluster/server/connection-budget.js';

it.each([32, 64, 256, 1024, 10_000, 10_300])('a limit of %i open files leaves a reserve for storage', (limit) => {
  const { gateway, metrics } = connectionBudget({ limit, open: 20 });
  expect(Math.min(gateway, metrics)).toBeGreaterThan(0);
  expect(limit - 20 - gateway - metrics).toBeGreaterThanOrEqual(Math.min(128, (limit - 20) / 2));
});

it('the warning names the lowest limit that allows all connections', () => {
  const needed = Number(/at least (\d+)/.exec(lowLimitWarning({ limit: 1024, open: 20 }) ?? '')?.[1]);
  expect(lowLimitWarning({ limit: needed, open: 20 })).toBeUndefined();
  expect(lowLimitWarning({ limit: needed - 1, open: 20 })).toContain('allows 9999 Redis connections');
});

it('without a limit, the defaults apply', () => {
  expect(connectionBudget({ limit: Number.POSITIVE_INFINITY, open: 0 })).toEqual({ gateway: 10_000, metrics: 64 });
});
