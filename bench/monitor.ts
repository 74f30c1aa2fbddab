/** What a monitor costs a write: `npm run bench -- monitor --system raft`. */
import { parseArgs } from 'node:util';
import { connect } from '../src/index.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import { compareInTurns } from './report/turns.js';

const { values: flags } = parseArgs({
  options: { system: { type: 'string', default: 'ironrsm' }, rounds: { type: 'string', default: '10' } },
});

const clusters = new Map([
  ['ironrsm', { nodes: 3, application: 'kv' }],
  ['raft', { nodes: 3, application: 'kv' }],
  ['ironkv', { nodes: 1 }],
  ['ironkv-replicated', { nodes: 3, groups: ['g1', 'g1', 'g1'] }],
]);
const settings = clusters.get(flags.system);
if (settings === undefined) throw new Error(`--system must be one of ${[...clusters.keys()].join(', ')}`);
const rounds = Number(flags.rounds);
if (!(Number.isInteger(rounds) && rounds > 0)) throw new Error('--rounds must be a positive integer');

const value = 'v'.repeat(128);

const start = async (mode: 'stop' | 'off') => {
  const cluster = await ProcessCluster.start({
    ...settings,
    system: flags.system,
    name: `monitor-${mode}`,
    check: 'inline',
    durable: true,
    serveFlags: () => ['--monitor', mode],
  });
  const client = await connect(cluster.configFile, { timeoutMs: 60_000 });
  return { cluster, client, write: (i: number) => client.call('set', `key${i % 1000}`, value) };
};

const sides = [await start('stop'), await start('off')] as const;
console.log(await compareInTurns(...sides, rounds));

for (const { client, cluster } of sides) {
  await client.close();
  await cluster.stop();
}
