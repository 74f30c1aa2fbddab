/** What confirmed results cost a service's write: `npm run bench -- confirmation --system raft`. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { connect } from '../src/index.js';
import { wholeFlag } from '../src/platform/outcome.js';
import { packageRoot } from '../src/platform/package-root.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import { compareInTurns } from './report/turns.js';

const { values: flags } = parseArgs({
  options: { system: { type: 'string', default: 'ironrsm' }, rounds: { type: 'string', default: '10' } },
});

const rounds = wholeFlag('--rounds', 1)(flags.rounds);

interface Likes {
  like(args: { readonly post: number }): Promise<unknown>;
}

const start = async (confirmResults: string) => {
  const cluster = await ProcessCluster.start({
    system: flags.system,
    name: `confirm-${confirmResults}`,
    nodes: 3,
    application: join(packageRoot, 'bench', 'confirmation', 'likes.mjs'),
    check: 'inline',
    durable: true,
    parameters: { confirmResults },
  });
  const client = await connect(cluster.configFile, { timeoutMs: 60_000 });
  return { cluster, client, write: (i: number) => (client as unknown as Likes).like({ post: i % 1000 }) };
};

const sides = [await start('true'), await start('false')] as const;
console.log(await compareInTurns(...sides, rounds));

for (const { client, cluster } of sides) {
  await client.close();
  await cluster.stop();
}
