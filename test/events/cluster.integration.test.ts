/** Events, keys and callers on a real node with credentials. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { connect, consume, moveCursor, readCursor, readEvents, watch } from '../../src/index.js';
import { patiently, SecuredNode } from '../server/secured-node.js';

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
const service = `import { S, service } from ${JSON.stringify(entry)};
export default service({ name: 'till', init: {}, consumers: ['mail'],
  events: { paid: S.struct({ by: S.text(64), sum: S.nat }) },
  requests: {
    pay: { args: { sum: S.nat }, returns: S.nat, apply: (totals, { sum }, { caller, emit }) => {
      emit('paid', { by: caller, sum });
      const total = (totals[caller] ?? 0) + sum;
      return [{ ...totals, [caller]: total }, total];
    } },
    mine: { returns: S.nat, read: (totals, _, { caller }) => totals[caller] ?? 0 },
} });
`;

it('callers, keys, events and consumers work through credentials', { timeout: 120_000 }, async () => {
  const node = new SecuredNode();
  await node.generate('--system', 'raft', '--application', node.bench.file('till.mjs', service));
  for (const words of ['ann --requests pay,mine', 'mailer --requests mail', 'viewer --only read'])
    await node.credential(`add key ${words}`);
  await node.serve();
  const flags = (key: string) => ['--config', node.config, '--key', node.at(`${key}.key`)];
  const run = (key: string, line: string) => node.bench.run(...line.split(' '), ...flags(key));
  const open = async (key: string, config = node.config, timeoutMs = 30_000) => {
    const client = await connect(config, { keyFile: node.at(`${key}.key`), timeoutMs });
    onTestFinished(() => client.close());
    return client;
  };
  const [ann, other, mailer] = [await open('ann'), await open('client'), await open('mailer')];

  const mine = watch(ann, 'mine');
  const followed = readEvents(other, { follow: true });
  expect((await mine.next()).value).toBe(0);
  const first = followed.next();
  const once = ann.with({ idempotencyKey: 'k' });
  expect(await Promise.all([once.call('pay', 5), once.call('pay', 5)])).toEqual([5, 5]);
  await expect(once.call('pay', 6)).rejects.toMatchObject({ tag: 'KeyReused', known: 'not executed' });
  expect((await run('ann', 'client pay 5 --idempotency-key k')).stdout).toBe('5\n');
  expect([(await mine.next()).value, (await first).value.value]).toEqual([5, { by: 'ann', sum: 5 }]);
  await other.call('request', '@{"tag":"call","key":"k","caller":"ann"}\npay 1');
  expect((await followed.next()).value).toEqual({ id: 2, name: 'paid', value: { by: 'client', sum: 1 } });
  expect((await run('mailer', 'events --after 1')).stdout).toBe(
    '{"id":2,"name":"paid","value":{"by":"client","sum":1}}\n',
  );
  expect(await run('client', 'events --after 9')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('EVENTS_GONE'),
  });
  expect((await run('client', 'status')).stdout).toContain('The consumer mail is 2 events behind');

  for (const key of ['ann', 'viewer']) {
    expect(await run(key, 'events')).toMatchObject({ code: 2, stderr: expect.stringContaining('NOPERM') });
    const unchecked = await open(key, node.unlimitedConfig(), 300);
    await expect(readEvents(unchecked).next()).rejects.toMatchObject({ tag: 'Timeout' });
    await expect(moveCursor(unchecked, 'mail', 1)).rejects.toMatchObject({ tag: 'Timeout' });
  }

  const seen = [];
  const consuming = consume(mailer, 'mail', ({ id }) => seen.push(id));
  await expect.poll(() => readCursor(other, 'mail'), patiently).toEqual({ cursor: 2, lastId: 2, lag: 0 });
  await mailer.close();
  expect([await consuming, seen]).toEqual([undefined, [1, 2]]);
  await expect(consume(other, 'post', () => 0)).rejects.toMatchObject({ tag: 'NoConsumer' });
  expect((await run('client', 'events --consumer mail --drop')).stderr).toContain('NOPERM');
  expect((await run('admin', 'events --consumer mail --drop')).stdout).toContain('"dropped":true');
  const last = followed.next();
  await other.close();
  expect((await last).done).toBe(true);
});
