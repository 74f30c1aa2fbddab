/** TTLs that release 0.2.0 stored keep their remaining time through an upgrade and its protocol switch. */
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { StoreNode, takeLock } from '../cluster/store-node.js';

const release = releases['0.2.0'];

const stores = [
  { system: 'ironrsm', groups: [] },
  ...campaignOnly({ system: 'ironkv', groups: ['g1', 'g2'] }),
  ...(isCampaign ? ['raft', 'wormpaxos', 'ironkv'].map((system) => ({ system, groups: [] })) : []),
];

it.for(stores)('$system with the groups $groups keeps a lock', async ({ system, groups }, { skip }) => {
  const missing = whyNoBuild(release);
  skip(missing !== undefined, missing);
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const ids = groups.length > 0 ? ['a', 'b'] : ['a'];
  const ports = await bench.ports(ids.length);
  const nodes = ids.map((id, i) => ({ id, address: `127.0.0.1:${ports[i]}`, group: groups[i] }));
  const application = system === 'ironkv' ? undefined : 'kv';
  bench.file('store.yaml', JSON.stringify({ cluster: 'store', system, application, nodes }));
  const start = (id: string, options = {}, ...flags: string[]) =>
    new StoreNode(bench, 'store', id, flags, options).serving();
  const rebooted = async (node: StoreNode, options = {}): Promise<StoreNode> => {
    await node.kill();
    rmSync(`${bench.folder}/store-a/clock.json`);
    return start('a', options);
  };

  const old = { program: earlierBuild(release).bin };
  const [first, other] = (await Promise.all(ids.map((id) => start(id, old)))) as [StoreNode, StoreNode?];
  if (other === undefined) await first.switched(2);
  const expectLock = await takeLock(first);
  // The WAL that the new build replays has a leap.
  let node = await rebooted(first, old);
  await expectLock(node);
  await other?.kill();
  const [upgraded, held] = await Promise.all([rebooted(node), other && start('b', {}, '--hold-version', '1')]);
  node = upgraded;
  if (held !== undefined) {
    // A group that switched by itself would no longer hear the other one.
    await node.process.printed('"event":"versionWaiting"');
    await expectLock(held);
    await held.kill();
    await (await start('b')).switched();
  }
  await expectLock(await node.switched());
  node = await rebooted(node);
  await expectLock(node);
  expect(await node.metric('protocol_version', 'kind="stored"')).toBe(
    await node.metric('protocol_version', 'kind="supported"'),
  );
  await node.kill();
});
