/** The comparison with Redis must notice wrong replies, also where it tolerates differences. */
import { expect, it } from 'vitest';
import type { Value } from './pipelined-client.js';
import { ReplyComparison } from './reply-comparison.js';

const array = (...items: readonly Value[]): Value => ({ type: '*', items });

it.each<readonly [string, Value, Value, boolean]>([
  ['GET k', '$v', '$w', false],
  ['GET k', 'null $', '_', false],
  ['INCR k', '-ERR a', '-ERR b', false],
  ['PTTL k', ':50000', ':49950', true],
  ['PTTL k', ':50000', ':49000', false],
  ['TTL k', ':-1', ':-2', false],
  ['TTL k', ':-1', ':0', false],
  ['PTTL k', ':9000000000000000000', `:${2 ** 52}`, true],
  ['PTTL k', ':9000000000000000000', ':1000', false],
  ['KEYS *', array('$a', '$b'), array('$b', '$a'), true],
  ['KEYS *', array('$a', '$b'), array('$a'), false],
  ['RANDOMKEY', '$a', '$unknown', false],
  ['INFO', '=txt:a', '$a', false],
  ['CLIENT ID x', '-ERR a', '-ERR b', false],
  ['EXEC', 'null *', array(), false],
  ['EXEC', array(':1'), array(':2'), false],
])('%s: Redis replies %j and the gateway %j; accepted: %s', (line, expected, actual, isAccepted) => {
  const exchange = { connection: 0, words: line.split(' '), expected, actual };
  expect(new ReplyComparison(100).accepts(exchange)).toBe(isAccepted);
});
