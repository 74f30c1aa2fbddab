/** Campaigns on a cluster of three NATS servers. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { expect, it, onTestFinished } from 'vitest';
import { releasePorts } from '../../../src/tools/processes/free-ports.js';
import { isCampaign } from '../../campaign-size.js';
import { Bench, lastJson } from '../command-line.js';
import { describeWithNats, NatsServer } from './nats-server.js';
import { wrappedLock } from './wrapped-lock.js';

const patient = { timeout: 200_000, interval: 200 };

const startCluster = async (bench: Bench): Promise<readonly NatsServer[]> => {
  const ports = await bench.ports(3);
  const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`).join();
  const servers: NatsServer[] = [];
  for (const [i, port] of ports.entries()) {
    releasePorts([port]);
    const cluster = `cluster { name: c, listen: "127.0.0.1:${port}", routes: [${routes}] }`;
    const server = await NatsServer.start(bench, `server_name: s${i}\njetstream: enabled\n${cluster}`);
    onTestFinished(() => server.kill());
    servers.push(server);
  }
  return servers;
};

/** Submits a campaign whose seed 5 waits for the file `killed`, and expects three replicas of each stream. */
const expectReplicatedCampaign = async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const servers = await startCluster(bench);
  const urls = servers.map(({ url }) => url);
  const words = (line: string): string[] => ['campaign', ...line.split(' '), '--server', urls.join()];
  const nats = await connect({ servers: urls });
  onTestFinished(() => nats.close());
  const { streams } = await jetstreamManager(nats, { checkAPI: false, timeout: 2000 });
  await expect.poll(() => streams.add({ name: 'probe', num_replicas: 3 }), patient).toBeDefined();

  const [reached, killed] = [join(bench.folder, 'reached'), join(bench.folder, 'killed')];
  const module = wrappedLock(bench, 'lock.mjs', {
    beforeRun: `if (seed === 5) fs.writeFileSync('${reached}', '');
      while (seed === 5 && !fs.existsSync('${killed}')) await new Promise((go) => setTimeout(go, 100))`,
  });
  const submit = `submit simulate ${module} --seed 1 --runs 10 --steps 50 --faults loss --name c --ack-wait 4`;
  expect(await bench.run(...words(submit))).toMatchObject({ code: 0 });
  const replicas = async (): Promise<number[]> =>
    (await streams.list().next()).map(({ config }) => config.num_replicas);
  await expect.poll(replicas, patient).toEqual([3, 3, 3, 3, 3]);
  return { bench, servers, streams, words, module, reached };
};

describeWithNats('three NATS servers', () => {
  it.runIf(isCampaign)('replicate the queue', { timeout: 600_000 }, async () => {
    await expectReplicatedCampaign();
  });

  // The elections after a kill take tens of seconds.
  it.runIf(isCampaign)('finish a campaign after the loss of one', { timeout: 600_000 }, async () => {
    const { bench, servers, streams, words, module, reached } = await expectReplicatedCampaign();
    const worker = bench.start(...words(`work c --module ${module} --jobs 1`));
    const watcher = bench.start(...words(`watch c --json --out ${bench.folder}`));
    await expect.poll(() => existsSync(reached), patient).toBe(true);
    const { cluster } = await streams.info('KV_ironkeel-results');
    await (servers[Number(cluster?.leader?.slice(1))] as NatsServer).kill();
    bench.file('killed', '');
    const late = bench.start(...words(`watch c --json --out ${bench.folder}`));
    for (const { stdout, stderr } of await Promise.all([watcher.ended, late.ended])) {
      expect(stdout, stderr).not.toBe('');
      expect(lastJson(stdout)).toMatchObject({ status: 'finished', complete: true, results: 10, crashed: [] });
    }
    expect(await worker.ended).toMatchObject({ code: 0 });
  });
});
