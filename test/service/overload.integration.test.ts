/** A real node that gets far more calls than its service can run. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { E } from '../../src/spec/prelude.js';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { call } from '../http/client.js';

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));

/** `add` blocks the leader without using the CPU, so its rate has the same bound on every machine. */
const source = `import { S, service } from ${JSON.stringify(entry)};
export default service({ name: 'slow', init: 0, requests: {
  add: { returns: S.nat, apply: (count) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    return [count + 1, count + 1];
  } },
  count: { returns: S.nat, read: (count) => count },
} });
`;

const start = async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(1, `system: ironrsm\napplication: ${bench.file('slow.mjs', source)}\n`);
  const { stderr } = await bench.serve(config, 'a', '--http', '0');
  const client = await connect(config, { timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  await client.call('add');
  return { client, url: `http://127.0.0.1:${/"http":(\d+)/.exec(stderr)?.[1]}/requests/add` };
};

/** Each outcome is a result, or what is known of a failed call. */
const expectShed = async (client, outcomes: readonly (number | string)[]): Promise<void> => {
  const results = outcomes.filter((outcome) => typeof outcome === 'number');
  const refused = outcomes.filter((outcome) => outcome === 'not executed').length;
  const executed = (await client.call('add')) - 2;
  expect(new Set(results).size).toBe(results.length);
  expect(refused).toBeGreaterThan(0);
  expect(executed).toBeGreaterThanOrEqual(results.length);
  expect(executed).toBeLessThanOrEqual(outcomes.length - refused);
};

it('the library refuses the excess as not executed, and the service keeps answering', async () => {
  const { client } = await start();
  const hurried = client.with({ timeoutMs: 2000 });
  const outcomes = await Promise.all(Array.from({ length: 5000 }, () => hurried.tryCall('add')));
  await expectShed(
    client,
    outcomes.map((outcome) => (E.isRight(outcome) ? outcome.right : outcome.left.known)),
  );
});

it.runIf(isCampaign)('the HTTP port does too', { timeout: 300_000 }, async () => {
  const { client, url } = await start();
  const responses = await Promise.all(Array.from({ length: 6000 }, () => call(url, {})));
  for (const { status, body } of responses)
    expect(status).toBe({ 'not executed': 503, unknown: 504 }[body.known] ?? 200);
  await expectShed(
    client,
    responses.map(({ body }) => body.result ?? body.known),
  );
});
