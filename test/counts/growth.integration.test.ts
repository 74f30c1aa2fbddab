/** No request of a service costs more as its state grows. The counts cover a leader, two followers and the client. */
import { afterEach, expect, it } from 'vitest';
import { sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { threeNodes } from './runs.js';
import { changeOf, type Figure, movedParts } from './table.js';

const bench = new Bench();
afterEach(() => bench.clean());

const sizes = sized([500, 20_000], [10_000, 1_000_000]);

type Comparison = (small: Figure, large: Figure) => boolean;

/** Trees get deeper, which adds a few percent. */
const hasLargerTotal: Comparison = (small, large) => large.value > 1.2 * small.value;

/**
 * CI counts single requests, whose total a heartbeat can double. That adds a few hundred calls to any one function,
 * while a pass over the items adds 19,500, and one over the timers or events 1,950.
 */
const hasLargerPart: Comparison = (small, large) =>
  Object.entries(large.parts).some(([name, count]) => count - (small.parts[name] ?? 0) > 1500);

const hasGrown = sized(hasLargerPart, hasLargerTotal);

it('only a request that visits every entry takes more calls in a larger state', async () => {
  const figures = await threeNodes({ workload: 'growth', sizes, requestCount: sized(1, 50) })(bench, 'growth');
  const pairs = ['write', 'read', 'timer', 'event', 'cursor', 'keyed write', 'scan'].map((name) => {
    const [small, large] = sizes.map((size) => figures.find(({ row }) => row === `${name} at ${size}`));
    return { name, small: small as Figure, large: large as Figure };
  });
  process.stdout.write(`${pairs.map(({ small, large }) => changeOf(small, large)).join('\n')}\n`);
  const grown = pairs.filter(({ small, large }) => hasGrown(small, large));
  const causes = grown.flatMap(({ name, small, large }) => [name, ...movedParts(small, large)]).join('\n');
  expect(
    grown.map(({ name }) => name),
    causes,
  ).toEqual(['scan']);
});
