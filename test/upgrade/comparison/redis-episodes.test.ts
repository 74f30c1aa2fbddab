/** The generated Redis episodes reach the budget of a request often enough for a short run to meet a wrong charge. */
import { expect, it } from 'vitest';
import { Budget, type Charges, requestBudgetBytes } from '../../../src/key-value/budget.js';
import { Random } from '../../../src/platform/random.js';
import { keyCommands } from '../../../src/redis/commands.js';
import { Draft } from '../../../src/redis/draft.js';
import type { Planned } from '../../../src/redis/plans.js';
import type { Words } from '../../redis/pipelined-client.js';
import { kvLimits, redisEpisode } from './redis-episodes.js';
import { small, times } from './subject.js';

const bytesOf = (word: string): Buffer => Buffer.from(word, 'latin1');

const isRefused = (sets: readonly Words[], transaction: readonly Words[], charges: Charges): boolean => {
  const stored = [['SET', '{tag}other'], ...sets].map(([, key, value]) => ({
    key: bytesOf(key),
    value: value === undefined ? null : bytesOf(value),
    ttlMs: null,
  }));
  const draft = new Draft(stored, kvLimits.valueBytes, new Budget(requestBudgetBytes, charges));
  return transaction.some(([name, ...args]) => {
    const planned = keyCommands.get(name.toLowerCase())?.plan(args.map(bytesOf));
    if (planned !== undefined) draft.run(planned as Planned);
    return draft.budget.isExceeded;
  });
};

it('one episode in twenty has a transaction that only the charges of older logs refuse', () => {
  const random = new Random(1);
  const found = times(200, () => redisEpisode(random.fork(), kvLimits, small(1))).filter(({ name, requests }) => {
    if (!name.includes('transaction')) return false;
    const [, sets, transaction] = requests.map(({ commands }) => commands);
    return isRefused(sets, transaction, 'whole') && !isRefused(sets, transaction, 'touched');
  });
  expect(found.length).toBeGreaterThanOrEqual(10);
});
