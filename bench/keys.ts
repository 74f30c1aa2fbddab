/**
 * What keys cost: the load of `bench rsm` on a cluster without them and on one with. Both run all the time, and are
 * loaded in turns of a second: the speed of a shared machine changes more from one run to the next than keys change it.
 * `npm run bench -- keys --rounds 3 --seconds 20 --clients 64`; each round has new clusters.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { requestsOf } from '../src/replication/tools/bench.js';
import { requestTimeoutMs } from '../src/tools/bench/closed-loop.js';
import { LoadClients } from '../src/tools/bench/load-clients.js';
import { medianOf } from '../src/tools/bench/median.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import * as rsm from '../systems/ironrsm/index.js';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '20' },
    'warm-up': { type: 'string', default: '10' },
    clients: { type: 'string', default: '64' },
  },
});
const clients = Number(values.clients);
const turnMs = 1000;
const { request, accept } = requestsOf({ op: 'set', valueBytes: 128 }, 1000);
const isAccepted = (outcome: rsm.Outcome): boolean => outcome.tag === 'reply' && accept(outcome.value);

/** A cluster whose clients ask only during its turns. */
const open = async (keys: boolean) => {
  const cluster = await ProcessCluster.start({
    system: 'ironrsm',
    name: 'bench',
    nodes: 3,
    application: 'kv',
    check: 'inline',
    keys,
  });
  const target = { cluster: cluster.name, replicas: cluster.replicas, keys: cluster.keys, datagramBytesMax: 8192 };
  const sequences = new Array<number>(clients).fill(0);
  const counted = { answered: 0, ms: 0, errors: 0 };
  let untilMs = 0;
  let asking = 0;
  const ask = (client: number): void => {
    const sequence = sequences[client] ?? 0;
    sequences[client] = sequence + 1;
    load.do(client, { asked: request(client, sequence), accept: isAccepted }, 0);
  };
  const load = await LoadClients.open<rsm.Asked, rsm.Outcome>({
    ...{ clients, timeoutMs: requestTimeoutMs, openPort: () => rsm.ClientPort.open(target) },
    ended: (client, _sinceMs, _outcome, accepted) => {
      counted[accepted ? 'answered' : 'errors']++;
      if (performance.now() < untilMs) ask(client);
      else asking--;
    },
  });
  const turn = async (): Promise<void> => {
    const fromMs = performance.now();
    untilMs = fromMs + turnMs;
    for (; asking < clients; asking++) ask(asking);
    await sleep(turnMs);
    while (asking > 0) await sleep(1);
    counted.ms += performance.now() - fromMs;
  };
  const totals = async () => ({ ...counted, cpuMs: (await cluster.totals()).cpuMs });
  const close = async (): Promise<void> => {
    await load.close();
    const reports = await cluster.stop();
    if (counted.errors > 0 || reports.some(({ exit }) => exit.code !== 0))
      throw new Error('a request or a node failed');
  };
  return { turn, totals, close };
};

type Side = Awaited<ReturnType<typeof open>>;

/** So many turns of each; each is first in every second pair. */
const alternate = async (sides: readonly Side[], turns: number): Promise<void> => {
  for (let i = 0; i < turns; i++) for (const side of i % 2 === 0 ? sides : sides.toReversed()) await side.turn();
};

/** Begins to count; the result tells requests a second, and processor time of the replicas for each, since then. */
const counting = async (side: Side) => {
  const before = await side.totals();
  return async () => {
    const after = await side.totals();
    const answered = after.answered - before.answered;
    return {
      rate: (1000 * answered) / (after.ms - before.ms),
      micros: (1000 * (after.cpuMs - before.cpuMs)) / answered,
    };
  };
};

const percent = (shares: readonly number[]): string => `${(100 * medianOf(shares)).toFixed(1)} %`;

const rates: number[] = [];
const costs: number[] = [];
for (let round = 1; round <= Number(values.rounds); round++) {
  const sides = [await open(false), await open(true)] as const;
  await alternate(sides, Number(values['warm-up']));
  const [ofPlain, ofSealed] = [await counting(sides[0]), await counting(sides[1])];
  await alternate(sides, Number(values.seconds));
  const [plain, sealed] = [await ofPlain(), await ofSealed()];
  for (const side of sides) await side.close();
  rates.push(sealed.rate / plain.rate);
  costs.push(sealed.micros / plain.micros);
  const shown = [plain, sealed].map(({ rate, micros }) => `${rate.toFixed(0)} requests/s (${micros.toFixed(0)} µs)`);
  console.log(`${round}: ${shown[0]} without keys, ${shown[1]} with: ${percent(rates.slice(-1))}`);
}
console.log(`with keys ${percent(rates)} of the requests/s, ${percent(costs)} of the processor time`);
