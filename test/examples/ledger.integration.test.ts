/** examples/ledger: its logic on generated requests, and its webhook worker beside a real node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { api } from '../../examples/ledger/ledger.js';
import { connect } from '../../src/index.js';
import { definitionOf } from '../../src/services/definition.js';
import { seededService } from '../../src/services/readings.js';
import { searchService, upTo } from '../../src/services/search.js';
import { trialOf, untestedRequests } from '../../src/services/trial.js';
import { Bench } from '../cli/command-line.js';
import { eventually, serviceCluster } from '../service/releases.js';

it('generated requests of every kind take effect, and break no invariant', () => {
  const service = seededService(definitionOf(api));
  const search = searchService(service, 1, upTo(1000));
  expect(trialOf(service).verdict).toMatchObject({ _tag: 'Right' });
  expect([search.finding, untestedRequests(service, search).names]).toEqual([undefined, []]);
});

it('a hold expires, and the worker delivers every event in order to a receiver that fails at first', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const received = [];
  const receiver = createServer(async (request, response) => {
    received.push(await json(request));
    response.writeHead(received.length === 1 ? 500 : 204).end();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void receiver.close());
  await once(receiver, 'listening');
  const module = resolve('examples/ledger/ledger.ts');
  const cluster = await serviceCluster(bench, 'ironrsm', 'ledger', 'a');
  await cluster.serve('a', module);
  const url = `http://127.0.0.1:${receiver.address().port}`;
  const worker = spawn(process.execPath, ['examples/ledger/webhooks.mjs', cluster.config(module), url]);
  onTestFinished(() => void worker.kill('SIGKILL'));
  const ledger = await connect(cluster.config(module), { api, timeoutMs: 120_000 });
  onTestFinished(() => ledger.close());

  for (const account of ['bank', 'ann', 'shop']) await ledger.open({ account });
  await ledger.transfer({ from: 'bank', to: 'ann', amount: 100n });
  const order = { from: 'ann', to: 'shop', amount: 60n };
  const id = await ledger.hold({ ...order, forMs: 3_600_000 });
  await expect(ledger.transfer(order)).rejects.toMatchObject({ code: 'insufficient', details: { available: 40n } });
  await ledger.capture({ id });
  await ledger.hold({ ...order, amount: 40n, forMs: 1 });

  await eventually(() => expect(received.at(-1)?.value.reason).toBe('expired'));
  expect(received.map(({ id, name, value }) => `${id} ${name} ${value.amount}`)).toEqual([
    '1 posted 100',
    '1 posted 100',
    '2 held 60',
    '3 released 60',
    '4 posted 60',
    '5 held 40',
    '6 released 40',
  ]);
  expect(await ledger.balance({ account: 'ann' })).toEqual({ balance: 40n, available: 40n });
  expect((await ledger.statement({ account: 'ann' })).map(({ amount }) => amount)).toEqual([60n, 100n]);
  worker.kill('SIGTERM');
  expect(await once(worker, 'exit')).toEqual([0, null]);
});
