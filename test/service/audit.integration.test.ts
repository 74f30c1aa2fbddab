/** `ironkeel audit` follows the effects of a service that is not deterministic. */
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { BankClients, randomBank } from './random-bank.js';
import { eventually, serviceCluster } from './releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos')])(
  'the journals of %s pass across a failover',
  async (engine) => {
    const module = bench.file('bank.mjs', randomBank(0, false));
    const journals = join(bench.folder, 'journals');
    const cluster = await serviceCluster(bench, engine);
    await cluster.serve('abc', module, '--journal', journals);
    const clients = new BankClients(cluster.config(module), 1);
    onTestFinished(() => clients.stop());
    const progress = () => {
      const goal = clients.acknowledged.size + 20;
      return eventually(() => expect(clients.acknowledged.size).toBeGreaterThan(goal));
    };
    await progress();
    const leader = await cluster.leader();
    await cluster.stop(leader);
    await progress();
    await clients.stop();
    await cluster.stop('abc'.replace(leader, ''), 'SIGTERM');
    const audit = await bench.run('audit', journals, '--json', '--every', '50');
    expect(audit).toMatchObject({ code: 0 });
    expect(lastJson(audit.stdout).requests).toBeGreaterThan(2);
  },
);
