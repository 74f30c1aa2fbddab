/**
 * What a Get costs through the log and without it: two loads in turn on one cluster, so that a busy machine is as busy
 * for both. `npm run bench -- reads --value-bytes 1000000 --clients 1 --keys 1`.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { CheckLevel } from '../src/operations/real-node/serve.js';
import { preload, requestsOf } from '../src/replication/tools/bench.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import * as rsm from '../systems/ironrsm/index.js';
import { openClosedLoop } from './replication/closed-loop.js';

const { values: flags } = parseArgs({
  options: {
    clients: { type: 'string', default: '64' },
    'value-bytes': { type: 'string', default: '128' },
    keys: { type: 'string', default: '1000' },
    check: { type: 'string', default: 'inline' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '5' },
  },
});

const clients = Number(flags.clients);
const valueBytes = Number(flags['value-bytes']);
const keys = Number(flags.keys);

const warmUpMs = 2000;

const cluster = await ProcessCluster.start({
  system: 'ironrsm',
  name: 'reads',
  nodes: 3,
  application: 'kv',
  check: flags.check as CheckLevel,
});
const target = { cluster: cluster.name, replicas: cluster.replicas };
await preload({ ...target, datagramBytesMax: 8192 }, valueBytes, keys);
const { request, accept } = requestsOf({ op: 'get', valueBytes }, keys);

/** As a request, which goes through the log. */
const logged: typeof request = (client, sequence) => rsm.operationIn(request(client, sequence));

const measure = async (way: string, asked: typeof request) => {
  const load = await openClosedLoop({ ...target, clients, bundle: 1, request: asked, accept });
  await sleep(warmUpMs);
  const before = await cluster.totals();
  load.measure();
  await sleep(Number(flags.seconds) * 1000);
  const { answered, seconds, p50Ms, errors } = load.result();
  const cpuMs = (await cluster.totals()).cpuMs - before.cpuMs;
  await load.close();
  console.log(
    `${way}: ${Math.round(answered / seconds)} a second, median ${p50Ms.toFixed(1)} ms, ${errors} errors, ` +
      `${((cpuMs * 1000) / Math.max(answered, 1)).toFixed(0)} µs of all replicas for each`,
  );
};

for (let round = 0; round < Number(flags.rounds); round++) {
  await measure('through the log', logged);
  await measure('without it', request);
}
await cluster.stop();
