import { expect, it } from 'vitest';
import { Relay } from '../../src/cluster/server/metrics-thread/relay.js';

const relayed = () => {
  const asked: string[] = [];
  return { asked, relay: new Relay((path) => asked.push(path)) };
};

it('waits for a node that hangs outside a disk call, or whose disk calls complete', async () => {
  const { asked, relay } = relayed();
  const answers = [relay.answerTo('/livez'), relay.answerTo('/livez')];
  for (const [i, count] of [2, 2, 2, 3, 5, 7].entries()) relay.look(count, 9000 * i);
  relay.answered('/livez', { status: 200, text: 'from the node' });
  expect([asked, (await Promise.all(answers)).map(({ text }) => text)]).toEqual([
    ['/livez'],
    ['from the node', 'from the node'],
  ]);
});

it('answers for a node that one disk call blocks, until that call returns', async () => {
  const { asked, relay } = relayed();
  relay.answered('/metrics', { status: 200, text: 'ironkeel_ready 1\nironkeel_steps_total 7\n' });
  relay.look(3, 1000);
  const waiting = relay.answerTo('/readyz');
  relay.look(3, 3000);
  expect(await waiting).toEqual({ status: 503, text: 'the disk has not responded for 2000 ms\n' });
  expect((await relay.answerTo('/livez')).status).toBe(200);
  expect((await relay.answerTo('/metrics')).text).toBe(
    'ironkeel_ready 0\nironkeel_steps_total 7\nironkeel_sync_pending_seconds 2\n',
  );
  relay.look(4, 3100);
  void relay.answerTo('/metrics');
  expect(asked).toEqual(['/readyz', '/metrics']);
});
