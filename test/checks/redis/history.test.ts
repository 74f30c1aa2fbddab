import { expect, it } from 'vitest';
import { outcomeOf } from '../../../src/checks/redis/history.js';
import { sessionExpired, timedOut } from '../../../src/client/failure.js';
import { outageMessage, partlyFailed } from '../../../src/redis/store.js';

const outage = outageMessage('CLUSTERDOWN', 'nothing was executed');

it.each([
  ['unknown', `-ERR ${timedOut(5, true).message}`],
  ['unknown', `-ERR ${sessionExpired.message}`],
  ['unknown', `-ERR ${partlyFailed({ message: outage, known: 'not executed' })}`],
  ['refused', `-ERR ${timedOut(5, false).message}`],
  ['refused', `-${outage}`],
  ['answered', `-ERR unknown command 'x', with args beginning with: '${timedOut(5, true).message}' `],
  ['answered', '-ERR the user is unknown'],
])('a command counts as %s after the reply %s', (outcome, reply) => {
  expect(outcomeOf({ words: ['x'], dateMs: 0, sent: 0, answered: 1, reply })).toBe(outcome);
});
