import { afterEach, beforeEach, expect, it } from 'vitest';
import { TxClient, wormtx } from '../../systems/wormtx/index.js';
import { sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { must, startWithRoles } from '../layers/processes.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** On an overloaded machine, the default timers would abort every transaction. */
const timers = { voteTimeoutMs: '8s', tickMs: 500, registerResendMs: '1s' };

const roles = { east: ['manager', 'server'], west: ['manager', 'server'], middle: ['coordinator', 'server'] };
const clusters = sized(
  [{ registers: 'paxos', variant: 'E' }],
  [
    { registers: 'paxos', variant: 'C' },
    { registers: 'chain', variant: 'F' },
  ],
);

it.each(clusters)('moves money exactly once with %j, while a server and a manager are killed', async (parameters) => {
  const { cluster, config, run } = await startWithRoles(bench, wormtx, roles, { ...parameters, ...timers });
  const client = must(await TxClient.open(config, { timeoutMs: Infinity }));
  const [funds, accounts] = [1_000_000, ['alice', 'bob', 'carol']];
  let [isRunning, commits] = [true, 0];
  // Each account has one writer, so a history is linearizable only if every read sees exactly the acknowledged commits.
  const load = Promise.all(
    accounts.map(async (account) => {
      const [from, to] = [
        { store: 'east', account },
        { store: 'west', account },
      ];
      while (must(await client.transact([{ ...from, amount: funds }])) === 'aborted');
      for (let moved = 0; isRunning;) {
        if (must(await client.transfer(from, to, 1)) === 'committed') [moved, commits] = [moved + 1, commits + 1];
        expect([must(await client.balance(from)), must(await client.balance(to))]).toEqual([funds - moved, moved]);
        await new Promise((resolve) => setTimeout(resolve, sized(100, 5)));
      }
    }),
  );
  const goesOn = async (): Promise<void> => {
    const before = commits;
    await Promise.race([
      load,
      expect.poll(() => commits, { timeout: 240_000 }).toBeGreaterThan(before + sized(10, 100)),
    ]);
  };
  try {
    await goesOn();
    await cluster.node('middle').end('SIGKILL');
    // Variants with a coordinator only abort while it is down.
    if (/variant: [EF]/.test(parameters)) await goesOn();
    await cluster.restart(cluster.node('middle'));
    await goesOn();
    await cluster.node('east').end('SIGKILL');
    await cluster.restart(cluster.node('east'));
    await goesOn();
    isRunning = false;
    await load;

    expect(await run('client', 'transfer', 'east/dave', 'west/dave', '1')).toMatchObject({ value: 'aborted' });
    expect(await run('client', 'balance', 'west/dave')).toMatchObject({ value: 0 });
    expect(await run('client', 'balance', 'middle/dave')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('no store'),
    });
    expect(await run('client', 'deposit', 'dave', '1')).toMatchObject({ code: 2 });
    expect(await client.transact([{ store: 'east', account: 'dave', amount: 0.5 }])).toMatchObject({
      left: { tag: 'BadArgument' },
    });
  } finally {
    isRunning = false;
    load.catch(() => undefined);
    await client.close();
  }
});
