/** Drives the example client, which calls `RetryClock.answeredAfter` with one argument. */
import assert from 'node:assert/strict';
import { endPoint } from 'ironkeel';
import { CountClient, type CountMessage, type CountOutcome } from './session-client.js';

const server = endPoint('10.0.0.1:7000');
const sent: CountMessage[] = [];
const outcomes: CountOutcome[] = [];
const client = new CountClient(
  { server, window: 4, retryMs: 40, retryMsMax: 1000, random: () => 0.5, nonce: () => 7 },
  { send: (message) => sent.push(message), settled: (_id, outcome) => outcomes.push(outcome) },
);

client.request(0, 1, 10_000);
client.onPacket(server, { tag: 'opened', nonce: 7, session: 1 }, 0);
client.onPacket(server, { tag: 'count', session: 1, seqno: 0, count: 1 }, 800);
assert.deepEqual(outcomes, [{ tag: 'count', count: 1 }]);

// The slow answer has raised the first retry from 40 ms to 200 ms.
client.onTime(800);
client.request(800, 1, 10_000);
assert.equal(client.wakeAtMs, 1000);
assert.deepEqual(
  sent.map(({ tag }) => tag),
  ['open', 'increment', 'increment'],
);
