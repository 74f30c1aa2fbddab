/** Which calls through `connect` enter the log. */
import { resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

const store = { write: (i: number) => ['set', 'k', `${i}`], read: ['get', 'k'], result: (i: number) => `${i}` };
const seats = {
  write: (i: number) => ['book', `${i}`, `guest ${i}`],
  read: ['list'],
  result: (i: number) => expect.arrayContaining([{ seat: i, guest: `guest ${i}` }]),
};
const service = `${resolve('examples/seats.ts')}#api`;

it.each([
  { system: 'ironrsm', application: 'kv', ...store },
  { system: 'raft', application: service, ...seats },
  ...campaignOnly(
    { system: 'raft', application: 'kv', ...store },
    { system: 'ironrsm', application: service, ...seats },
  ),
])('reads of $read on $system see every earlier write, and bypass the log', async (options) => {
  const { system, application, write, read, result } = options;
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(1, `system: ${system}\napplication: "${application}"\n`);
  const { stderr } = await bench.serve(config, 'a', '--metrics', '0');
  const url = `http://127.0.0.1:${/"event":"metrics","port":(\d+)/.exec(stderr)?.[1]}/metrics`;
  const logged = async () =>
    Number(/^ironkeel_requests_executed_total (\d+)/m.exec(await (await fetch(url)).text())?.[1]);
  const client = await connect(config, { timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  const call = ([name = '', ...args]: readonly string[]) => client.call(name, ...args);
  const rounds = 20;
  for (let i = 1; i <= rounds; i++) {
    await call(write(i));
    for (let again = 0; again < 3; again++) expect(await call(read)).toEqual(result(i));
  }
  // A read that a busy node answers late is repeated through the log.
  expect(await logged()).toBeLessThan(2 * rounds);
});
