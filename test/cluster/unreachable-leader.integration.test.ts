/** A client without a route to the leader, in network namespaces. */
import { expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { deploy } from './example-deployment.js';
import { hasNamespaces } from './private-network.js';

it.runIf(isCampaign).skipIf(!hasNamespaces()).each(['ironkv', 'raft'])(
  '%s with keys and host names serves a client that reaches only the followers (needs network namespaces)',
  { timeout: 240_000 },
  async (system) => {
    const { machines, run, serveAll } = await deploy('compose', '--system', system);
    await serveAll();
    const client = (...words: readonly string[]) => run(3, 'client', '--timeout', '60000', ...words);
    expect(await client('set', 'k', 'first')).toMatchObject({ code: 0 });
    const leader = /^([abc]) .* leader /m.exec((await run(3, 'status', '--timeout', '20000')).stdout)?.[1];
    expect(leader).toBeDefined();
    machines[3]?.sh(`ip route add blackhole 10.77.0.${'abc'.indexOf(leader as string) + 1}`);
    const value = 'x'.repeat(50_000);
    expect(await client('set', 'k', value)).toMatchObject({ code: 0 });
    expect(await client('get', 'k')).toMatchObject({ code: 0, stdout: `${value}\n` });
  },
);
