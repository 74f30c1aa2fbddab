/** The leader of an idle cluster loses its disk during a deployment, which may have begun before the first switch. */
import { EventEmitter, once } from 'node:events';
import { appendFileSync, rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { connect, serve } from '../../src/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from '../service/releases.js';

/** No sample has this argument, so no sample tells the releases apart. */
const rare = 987_654;

const text = (step: number, comment = ''): string => `import { S, service } from 'ironkeel'; // ${comment}
const add = (sum, n) => sum + (n === ${rare} ? ${step} : 0);
export default service({ name: 'tally', init: 0, requests: {
  add: { args: { n: S.nat }, returns: S.nat, apply: (sum, { n }) => [add(sum, n), add(sum, n)] } } });`;

it.each([
  ['ironrsm', 'new', 'before'],
  ...campaignOnly(
    ['ironrsm', 'new', 'after'],
    ['raft', 'new', 'after'],
    ['raft', 'new', 'before'],
    ['ironrsm', 'restored', 'after'],
    ['raft', 'restored', 'before'],
    ['ironrsm', 'settled', 'before'],
    ['raft', 'settled', 'before'],
  ),
])('%s: in a %s cluster, a replacement that starts %s the members waits for its build', async (engine, age, order) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const [old, next] = [bench.file('old.mjs', text(1)), bench.file('next.mjs', text(10))];
  // While one member has another text, the cluster makes no first switch.
  const third = age === 'settled' ? old : bench.file('third.mjs', text(1, 'another text'));
  const clusterOf = async (name: string) => {
    const made = await serviceCluster(bench, engine, name);
    for (const module of new Set([old, next, third]))
      appendFileSync(made.config(module), 'parameters: { confirmResults: true }\n');
    return made;
  };
  let cluster = await clusterOf('first');
  const start = async (node: string, module: string, join = false) => {
    const events = new EventEmitter();
    const switched = once(events, 'serviceVersion');
    const onEvent = ({ event }) => event === 'serviceVersion' && events.emit(event);
    const options = { node, join, dataDir: cluster.data(node), traceDir: bench.folder, onEvent };
    const served = await serve(cluster.config(module), options);
    onTestFinished(() => served.close());
    return { served, switched };
  };
  const startAll = async () => {
    const nodes = [await start('c', old), await start('b', old), await start('a', third)];
    await Promise.all(nodes.map(({ served, switched }) => (age === 'settled' ? switched : served.ready)));
    // On IronRSM, the others then still follow a, and no request makes them suspect it.
    return async () => {
      for (const { served } of nodes) await served.close();
    };
  };
  const add = async () => {
    const client = await connect(cluster.config(old), { timeoutMs: 60_000 });
    return client.add({ n: rare }).finally(() => client.close());
  };

  let stopAll = await startAll();
  if (age === 'restored') {
    const backup = `${bench.folder}/backup`;
    await stopAll();
    expect(await bench.run('snapshot', 'save', '--data-dir', cluster.data('b'), backup)).toMatchObject({ code: 0 });
    cluster = await clusterOf('restored');
    for (const id of 'abc')
      expect(await bench.run('snapshot', 'restore', ...cluster.place(id, old), '--accept-loss', backup)).toMatchObject({
        code: 0,
      });
    stopAll = await startAll();
  }
  expect(await add()).toBe(1);
  await stopAll();
  rmSync(cluster.data('a'), { recursive: true });

  const early = order === 'before' ? await start('a', next, true) : undefined;
  const members = [await start('b', next), await start('c', next)];
  await Promise.all(members.map(({ served }) => served.ready));
  if (early === undefined)
    await expect(start('a', third, true)).rejects.toThrow(/node [bc] runs build \w{12}, but the configured code is/);
  const { served } = early ?? (await start('a', next, true));
  await served.ready;
  // The next result needs the replacement's confirmation.
  await members[0].served.close();
  expect(await Promise.race([add(), served.stopped])).toBe(11);
});
